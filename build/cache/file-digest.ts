import { createHash } from 'node:crypto';
import { clock, files } from '../host.ts';

const CHUNK = 1024 * 1024;
const SYNC_MS = 200;
const GROWTH_MS = 50;

export interface FileDigest {
  readonly sha256: string;
  readonly bytes: number;
}

/**
 * SHA-256 in hexadecimal, and the size.
 *
 * @param mayHaveGrown called at the end of the file
 * @throws OperatorError `file.unreadable`
 */
export async function digestOf(file: string, mayHaveGrown = async () => false): Promise<FileDigest> {
  const handle = await files.openFile(file, 'r');
  try {
    const digest = createHash('sha256');
    let spare: Buffer = Buffer.allocUnsafe(CHUNK);
    let next = handle.read<Buffer>(Buffer.allocUnsafe(CHUNK), 0, CHUNK, 0);
    for (let bytes = 0; ; ) {
      const { bytesRead, buffer } = await next;
      if (bytesRead === 0 && !(await mayHaveGrown())) return { sha256: digest.digest('hex'), bytes };
      bytes += bytesRead;
      // Another thread reads the next part meanwhile.
      next = handle.read(spare, 0, CHUNK, bytes);
      digest.update(buffer.subarray(0, bytesRead));
      spare = buffer;
    }
  } finally {
    await handle.close();
  }
}

/** The same for a new file, which is synced to its disk meanwhile. @throws OperatorError `file.`, `disk.full` */
export async function syncAndDigest(file: string): Promise<FileDigest> {
  const [digest] = await Promise.all([digestOf(file), sync(file)]);
  return digest;
}

/**
 * {@link syncAndDigest} of a file that is being written. The disk takes it meanwhile: the kernel would wait, and leave
 * it all to the last sync.
 *
 * @param appends the writer never goes back, so the digest follows it
 * @throws what the writing throws, else like {@link syncAndDigest}; never before the writing has ended
 */
export async function syncAndDigestDuring(
  file: string,
  writing: Promise<void>,
  appends = false,
): Promise<FileDigest> {
  const ended = Promise.allSettled([writing]);
  const endsWithin = async (ms: number) => Boolean(await Promise.race([ended, clock.pause(ms)]));
  const synced = async () => {
    while (!(await endsWithin(SYNC_MS))) if (await files.exists(file)) await sync(file);
    await writing;
    await sync(file);
  };
  const digested = async () => {
    let hasEnded = false;
    while (!hasEnded && !(appends && (await files.exists(file)))) hasEnded = await endsWithin(GROWTH_MS);
    if (hasEnded) await writing;
    return await digestOf(file, async () => {
      if (hasEnded) return false;
      hasEnded = await endsWithin(GROWTH_MS);
      return true;
    });
  };
  try {
    return (await Promise.all([digested(), synced()]))[0];
  } finally {
    await writing;
  }
}

function sync(file: string): Promise<void> {
  return files.sync(file).catch((cause) => {
    throw files.storageError('file.unwritable', `cannot write ${file}`, cause);
  });
}
