import * as fs from 'node:fs';
import * as path from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { storageError } from './storage-error.ts';
import { temporaryBeside } from './temporary.ts';

/** One of thousands in a folder: a text file, or a link to another of them. */
export type SmallFile = TextFile | { readonly target: string };

interface TextFile {
  readonly text: string;
  /** Permission bits. */
  readonly mode: number;
}

/**
 * Waiting for thousands of system calls takes ten times as long as the calls, so these do not wait; after so many files
 * everything else gets its turn.
 */
const AT_ONCE = 50;

/**
 * Files and links by their names; of larger files, the beginning.
 *
 * @throws AgentError `file.unreadable`
 */
export async function readAll(folder: string, limit: number): Promise<ReadonlyMap<string, SmallFile>> {
  const found = new Map<string, SmallFile>();
  const buffer = Buffer.alloc(limit);
  try {
    for (const [index, entry] of fs.readdirSync(folder, { withFileTypes: true }).entries()) {
      if (index % AT_ONCE === 0) await turn();
      const file = path.join(folder, entry.name);
      if (entry.isSymbolicLink()) found.set(entry.name, { target: fs.readlinkSync(file) });
      if (entry.isFile()) found.set(entry.name, readOne(file, buffer));
    }
    return found;
  } catch (cause) {
    throw storageError('file.unreadable', `cannot read ${folder}`, cause);
  }
}

function readOne(file: string, buffer: Buffer): SmallFile {
  const handle = fs.openSync(file, fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK);
  try {
    const length = fs.readSync(handle, buffer, 0, buffer.length, 0);
    return { text: buffer.toString('utf8', 0, length), mode: fs.fstatSync(handle).mode & 0o7777 };
  } finally {
    fs.closeSync(handle);
  }
}

/**
 * Write and remove files. Each one appears whole. A power cut within the next half minute can undo changes, and leave
 * new files empty: waiting for the disk would take many times as long.
 *
 * @throws AgentError `file.unwritable`, `disk.full`; some may be written then
 */
export async function change(
  folder: string,
  written: ReadonlyMap<string, SmallFile>,
  removed: readonly string[],
): Promise<void> {
  const temporary = temporaryBeside(path.join(folder, 'record'));
  try {
    for (const [index, name] of removed.entries()) {
      if (index % AT_ONCE === 0) await turn();
      fs.rmSync(path.join(folder, name), { force: true });
    }
    for (const [index, [name, file]] of [...written].entries()) {
      if (index % AT_ONCE === 0) await turn();
      if ('target' in file) fs.symlinkSync(file.target, temporary);
      else writeOne(temporary, file);
      fs.renameSync(temporary, path.join(folder, name));
    }
  } catch (cause) {
    fs.rmSync(temporary, { force: true });
    throw storageError('file.unwritable', `cannot write to ${folder}`, cause);
  }
}

function writeOne(place: string, { text, mode }: TextFile): void {
  const handle = fs.openSync(place, 'wx', 0o600);
  try {
    fs.writeFileSync(handle, text);
    fs.fchmodSync(handle, mode);
  } finally {
    fs.closeSync(handle);
  }
}
