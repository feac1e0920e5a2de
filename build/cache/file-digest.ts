import { createHash } from 'node:crypto';
import { clock, files } from '../host.ts';

const CHUNK = 1024 * 1024;
const SYNC_MS = 200;

/** SHA-256 in hexadecimal, and the size. @throws OperatorError `file.unreadable` */
export async function digestOf(file: string): Promise<{ sha256: string; bytes: number }> {
  const handle = await files.openFile(file, 'r');
  try {
    const digest = createHash('sha256');
    let spare: Buffer = Buffer.allocUnsafe(CHUNK);
    let next = handle.read<Buffer>(Buffer.allocUnsafe(CHUNK), 0, CHUNK, 0);
    for (let bytes = 0; ; ) {
      const { bytesRead, buffer } = await next;
      if (bytesRead === 0) return { sha256: digest.digest('hex'), bytes };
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
export async function syncAndDigest(file: string): ReturnType<typeof digestOf> {
  const [digest] = await Promise.all([digestOf(file), sync(file)]);
  return digest;
}

/**
 * Have the disk take a file while it is written: the kernel would wait, and leave it all to the last sync.
 *
 * @throws what the writing throws, else OperatorError `file.unwritable`, `disk.full`; never before the writing has ended
 */
export async function syncDuring(file: string, writing: Promise<void>): Promise<void> {
  const ended = Promise.allSettled([writing]);
  try {
    while (!(await Promise.race([ended, clock.pause(SYNC_MS)])))
      if (await files.exists(file)) await sync(file);
  } finally {
    await writing;
  }
}

function sync(file: string): Promise<void> {
  return files.sync(file).catch((cause) => {
    throw files.storageError('file.unwritable', `cannot write ${file}`, cause);
  });
}
