import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { storageError } from './storage-error.ts';

/** A folder of files that are written at their end and read anywhere; replaced in tests by one that loses power. */
export interface Disk {
  /** Sorted; none when there is no folder. */
  names(): Promise<readonly string[]>;
  /** Made when missing, 0600 in a folder 0700. @throws AgentError `file.unwritable`, `disk.full` */
  open(name: string): Promise<LongFile>;
  remove(name: string): Promise<void>;
}

/** Everything here @throws AgentError `file.unreadable`, `file.unwritable`, `disk.full` */
export interface LongFile {
  readonly size: number;
  /** Fewer bytes than asked for when the file ends. */
  read(offset: number, length: number): Promise<Buffer>;
  /** After all that is there. What was written when it failed is cut off again. */
  append(bytes: Uint8Array): Promise<void>;
  /** What was appended lasts over a power cut when it settles. */
  sync(): Promise<void>;
  cut(size: number): Promise<void>;
  close(): Promise<void>;
}

export function openDisk(folder: string): Disk {
  return {
    async names() {
      try {
        return (await fs.readdir(folder)).sort();
      } catch (cause) {
        if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return [];
        throw storageError('file.unreadable', `cannot list ${folder}`, cause);
      }
    },
    async open(name) {
      const file = path.join(folder, name);
      return onDisk('file.unwritable', `cannot open ${file}`, async () => {
        await fs.mkdir(folder, { recursive: true, mode: 0o700 });
        const handle = await fs.open(file, 'a+', 0o600);
        const { size } = await handle.stat();
        return longFile(file, handle, size, size === 0);
      });
    },
    remove: (name) => fs.rm(path.join(folder, name), { force: true }),
  };
}

function longFile(file: string, handle: fs.FileHandle, found: number, isNew: boolean): LongFile {
  let size = found;
  let named = !isNew;
  const cut = async (to: number) => {
    await handle.truncate(to);
    size = to;
  };
  return {
    get size() {
      return size;
    },
    read: (offset, length) =>
      onDisk('file.unreadable', `cannot read ${file}`, async () => {
        const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - offset)));
        let done = 0;
        for (let count = -1; count !== 0 && done < bytes.length; done += count) {
          count = (await handle.read(bytes, done, bytes.length - done, offset + done)).bytesRead;
        }
        return bytes.subarray(0, done);
      }),
    append: (bytes) =>
      onDisk('file.unwritable', `cannot write ${file}`, async () => {
        try {
          await handle.writeFile(bytes);
          size += bytes.length;
        } catch (cause) {
          await handle.truncate(size);
          throw cause;
        }
      }),
    sync: () =>
      onDisk('file.unwritable', `cannot write ${file}`, async () => {
        await handle.datasync();
        if (named) return;
        const folder = await fs.open(path.dirname(file), 'r');
        await folder.sync().finally(() => folder.close());
        named = true;
      }),
    cut: (to) => onDisk('file.unwritable', `cannot truncate ${file}`, () => cut(to)),
    close: () => handle.close(),
  };
}

async function onDisk<T>(code: string, message: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    throw storageError(code, message, cause);
  }
}
