/** Files and partitions by position, without threads: for a process of its own that touches every file of a root. */
import * as fs from 'node:fs';
import { isExpected } from '../errors.ts';
import { storageError } from './storage-error.ts';

export interface RawFile extends Disposable {
  /** @returns the filled part of `into`, which is shorter where the file ends */
  read(into: Buffer, position: number): Buffer;
  write(bytes: Uint8Array, position: number): void;
  sync(): void;
}

const { O_RDONLY, O_RDWR, O_EXCL, O_NOFOLLOW, O_NONBLOCK } = fs.constants;

/** The kernel refuses a partition that is mounted. @throws AgentError `file.unwritable`; so do the methods */
export function openExclusive(file: string): RawFile {
  return rawFile(
    file,
    attempt(file, () => fs.openSync(file, O_RDWR | O_EXCL)),
  );
}

/** For reading. Undefined unless it is a regular file of this process's user. */
export function openOwn(file: string): RawFile | undefined {
  try {
    const status = fs.lstatSync(file, { throwIfNoEntry: false });
    if (!status?.isFile() || status.uid !== process.geteuid?.()) return undefined;
    return rawFile(file, fs.openSync(file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK));
  } catch (cause) {
    if (isExpected(cause, 'ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES')) return undefined;
    throw storageError('file.unreadable', `cannot read ${file}`, cause);
  }
}

function rawFile(file: string, descriptor: number): RawFile {
  return {
    read: (into, position) =>
      into.subarray(
        0,
        attempt(file, () => fs.readSync(descriptor, into, 0, into.length, position)),
      ),
    write(bytes, position) {
      for (let done = 0; done < bytes.length; )
        done += attempt(file, () =>
          fs.writeSync(descriptor, bytes, done, bytes.length - done, position + done),
        );
    },
    sync: () => attempt(file, () => fs.fdatasyncSync(descriptor)),
    [Symbol.dispose]: () => fs.closeSync(descriptor),
  };
}

function attempt<T>(file: string, act: () => T): T {
  try {
    return act();
  } catch (cause) {
    throw storageError('file.unwritable', `cannot access ${file}`, cause);
  }
}
