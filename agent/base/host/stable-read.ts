import * as fs from 'node:fs';
import * as path from 'node:path';
import { storageError } from './storage-error.ts';

/** What stands at a path, without following links. */
export interface Seen {
  readonly kind: 'file' | 'folder' | 'other';
  /** Permission bits. */
  readonly mode: number;
  readonly size: number;
  /** Another one after each change, but for two changes within a tick of the kernel. */
  readonly mark: string;
  /** Ms since the epoch, when it was changed last. */
  readonly changedMs: number;
}

/** A file as it was read; `isStill` when nobody wrote to it meanwhile. */
export interface Read {
  readonly bytes: Buffer;
  readonly isStill: boolean;
  readonly seen: Seen;
}

export interface Pieces {
  look(): Promise<Seen>;
  /** Fewer bytes than asked for when the file ends. */
  read(offset: number, length: number): Promise<Buffer>;
  close(): Promise<void>;
}

const { O_RDONLY, O_WRONLY, O_CREAT, O_NOFOLLOW, O_NONBLOCK } = fs.constants;
const FLAGS = O_RDONLY | O_NOFOLLOW | O_NONBLOCK;
/** It is gone, or no file: a link, a folder, a socket. */
const NO_FILE = ['ENOENT', 'ENOTDIR', 'ELOOP', 'EISDIR', 'ENXIO'];

/** Looks at many files. Everything here @throws AgentError `file.unreadable` */
interface Reader {
  look(file: string): Promise<Seen | undefined>;
  /** A whole file of at most `most` bytes; undefined when there is none, or it is larger. */
  read(file: string, most: number): Promise<Read | undefined>;
  /** Names in a folder; undefined when there is none. */
  names(folder: string): Promise<readonly string[] | undefined>;
}

/** A call that takes longer waits for a disk: then others do the waiting for a while. */
const [SLOW_MS, COLD_MS] = [3, 100];
/** So long others may have to wait for their turn. */
const SLICE_MS = 5;

/** What this process has read from disks so far; see ru_inblock in getrusage(2). */
const blocksRead = () => process.resourceUsage().fsRead;

/**
 * Calls that the kernel answers from memory are made at once, which costs a tenth of what it costs by another thread;
 * while it does not, they are left to other threads.
 *
 * @param reads the calls only read. One that was slow and read nothing from a disk waited for a processor: with other
 *   threads it would need even more of it.
 */
function createQuickCalls({ reads }: { readonly reads: boolean }) {
  let coldUntilMs = 0;
  let sliceMs = 0;
  let blocks = 0;
  return async <T>(now: () => T, later: () => Promise<T>): Promise<T> => {
    let startMs = performance.now();
    if (startMs < coldUntilMs) return later();
    if (startMs - sliceMs > SLICE_MS) {
      await new Promise(setImmediate);
      startMs = performance.now();
      sliceMs = startMs;
      if (reads) blocks = blocksRead();
    }
    const found = now();
    const endMs = performance.now();
    if (endMs - startMs > SLOW_MS && !(reads && blocksRead() === blocks)) coldUntilMs = endMs + COLD_MS;
    return found;
  };
}

export function createReader(): Reader {
  const quickly = createQuickCalls({ reads: true });
  return {
    look: (file) =>
      quickly(
        () => orNothingNow(file, () => seenOf(fs.lstatSync(file))),
        () => orNothing(file, async () => seenOf(await fs.promises.lstat(file))),
      ),
    read: (file, most) =>
      quickly(
        () => orNothingNow(file, () => readNow(file, most)),
        () => orNothing(file, () => readLater(file, most)),
      ),
    names: (folder) =>
      quickly(
        () => orNothingNow(folder, () => fs.readdirSync(folder)),
        () => orNothing(folder, () => fs.promises.readdir(folder)),
      ),
  };
}

async function readLater(file: string, most: number): Promise<Read | undefined> {
  const handle = await fs.promises.open(file, FLAGS);
  try {
    const before = await handle.stat();
    if (!before.isFile() || before.size > most) return undefined;
    const bytes = Buffer.allocUnsafe(before.size);
    const { bytesRead } = await handle.read(bytes, 0, bytes.length, 0);
    return readOf(bytes.subarray(0, bytesRead), before, await handle.stat());
  } finally {
    await handle.close();
  }
}

function readNow(file: string, most: number): Read | undefined {
  const fd = fs.openSync(file, FLAGS);
  try {
    const before = fs.fstatSync(fd);
    if (!before.isFile() || before.size > most) return undefined;
    const bytes = Buffer.allocUnsafe(before.size);
    const count = fs.readSync(fd, bytes, 0, bytes.length, 0);
    return readOf(bytes.subarray(0, count), before, fs.fstatSync(fd));
  } finally {
    fs.closeSync(fd);
  }
}

/** A large file, read piece by piece; undefined when there is none. @throws AgentError `file.unreadable` */
export async function openPieces(file: string): Promise<Pieces | undefined> {
  return orNothing(file, async () => {
    const handle = await fs.promises.open(file, FLAGS);
    return {
      look: async () => seenOf(await handle.stat()),
      async read(offset, length) {
        const bytes = Buffer.allocUnsafe(length);
        const { bytesRead } = await handle.read(bytes, 0, length, offset);
        return bytes.subarray(0, bytesRead);
      },
      close: () => handle.close(),
    };
  });
}

/** A folder of files that is written once and need not last: it can be made again. One call at a time. */
export function openTree(folder: string) {
  const quickly = createQuickCalls({ reads: false });
  const on = async (
    name: string,
    now: (file: string) => void,
    later: (file: string) => Promise<unknown>,
  ): Promise<void> => {
    const file = path.join(folder, name);
    try {
      await quickly(
        () => now(file),
        () => later(file),
      );
    } catch (cause) {
      throw storageError('file.unwritable', `cannot write ${file}`, cause);
    }
  };
  return {
    /** For its owner alone, until `mode`. */
    folder: (name: string) =>
      on(
        name,
        (file) => fs.mkdirSync(file, NEW_FOLDER),
        (file) => fs.promises.mkdir(file, NEW_FOLDER),
      ),
    /** Write a part of a file, which is made when missing, for its owner alone. */
    write: (name: string, offset: number, bytes: Uint8Array) =>
      on(
        name,
        (file) => {
          const fd = fs.openSync(file, NEW_FLAGS, 0o600);
          try {
            for (let done = 0; done < bytes.length; )
              done += fs.writeSync(fd, bytes, done, bytes.length - done, offset + done);
          } finally {
            fs.closeSync(fd);
          }
        },
        async (file) => {
          const handle = await fs.promises.open(file, NEW_FLAGS, 0o600);
          try {
            for (let done = 0; done < bytes.length; )
              done += (await handle.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
          } finally {
            await handle.close();
          }
        },
      ),
    mode: (name: string, mode: number) =>
      on(
        name,
        (file) => fs.chmodSync(file, mode),
        (file) => fs.promises.chmod(file, mode),
      ),
  };
}

const NEW_FOLDER = { recursive: true, mode: 0o700 } as const;
const NEW_FLAGS = O_WRONLY | O_CREAT | O_NOFOLLOW;

function seenOf(it: fs.Stats): Seen {
  return {
    kind: it.isFile() ? 'file' : it.isDirectory() ? 'folder' : 'other',
    // Not the set-id bits: the agent's unit may not give them.
    mode: it.mode & 0o777,
    size: it.size,
    mark: `${it.ino}:${it.size}:${it.mtimeMs}:${it.ctimeMs}`,
    changedMs: it.ctimeMs,
  };
}

function readOf(bytes: Buffer, before: fs.Stats, after: fs.Stats): Read {
  const seen = seenOf(before);
  return { bytes, seen, isStill: bytes.length === before.size && seen.mark === seenOf(after).mark };
}

async function orNothing<T>(file: string, work: () => Promise<T | undefined>): Promise<T | undefined> {
  try {
    return await work();
  } catch (cause) {
    return nothingOr(file, cause);
  }
}

function orNothingNow<T>(file: string, work: () => T | undefined): T | undefined {
  try {
    return work();
  } catch (cause) {
    return nothingOr(file, cause);
  }
}

function nothingOr(file: string, cause: unknown): undefined {
  if (NO_FILE.includes((cause as NodeJS.ErrnoException).code ?? '')) return undefined;
  throw storageError('file.unreadable', `cannot read ${file}`, cause);
}
