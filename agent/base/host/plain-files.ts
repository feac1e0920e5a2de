/** Thousands of small files whose readers verify them: a third of the calls of `files`, and not atomic. */
import * as fs from 'node:fs';
import { promisify } from 'node:util';
import { storageError } from './storage-error.ts';

const [readFile, writeFile] = [promisify(fs.readFile), promisify(fs.writeFile)];

/** Undefined when there is none. @throws AgentError `file.unreadable` */
export async function readPlain(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw storageError('file.unreadable', `cannot read ${file}`, cause);
  }
}

/** @throws AgentError `file.unwritable`, `disk.full`; nothing is left behind */
export async function writePlain(file: string, bytes: Uint8Array): Promise<void> {
  try {
    await writeFile(file, bytes, { mode: 0o600 });
  } catch (cause) {
    await fs.promises.rm(file, { force: true });
    throw storageError('file.unwritable', `cannot write ${file}`, cause);
  }
}
