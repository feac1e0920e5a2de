/** Large files, over connections that break. */
import { createHash } from 'node:crypto';
import * as path from 'node:path';
import type { RetryHandler } from 'undici';
import { OperatorError } from '../errors.ts';
import { pause } from './clock.ts';
import { COMMAND } from './command-name.ts';
import { freeBytes, openFile, storageError } from './files.ts';
import { fetchWith } from './network.ts';

/** Without a byte for this long a connection is given up, and another one goes on where it stopped. */
const SILENCE_MS = 30_000;
/** Connections in a row that bring nothing. */
const MOST_FAILURES = 5;
/** Before the second connection; it doubles with each further one. */
const PAUSE_MS = 500;

interface DownloadOptions {
  readonly signal: AbortSignal;
  readonly onProgress: (progress: { readonly done: number; readonly total: number }) => void;
  /** Only a test has less time than {@link SILENCE_MS} and {@link PAUSE_MS}. */
  readonly silenceMs?: number;
  readonly pauseMs?: number;
}

/**
 * Fetch a file, which stays as it is when this fails.
 *
 * @returns the SHA-256 of what came
 * @throws OperatorError `network.*`, `proxy.*`, `disk.full`, `file.unwritable`, `interrupted`
 */
export async function download(url: string, file: string, options: DownloadOptions): Promise<string> {
  const { signal, onProgress, silenceMs = SILENCE_MS, pauseMs = PAUSE_MS } = options;
  const handle = await openFile(file, 'w');
  const digest = createHash('sha256');
  let done = 0;
  try {
    await fetchWith(url, {
      signal,
      silenceMs,
      retry: retryWhileItComes(() => done, pauseMs, signal),
      read: async (body, headers) => {
        const total = Number(headers['content-length'] ?? 0);
        await assertRoom(path.dirname(file), total);
        for await (const part of body) {
          digest.update(part);
          await handle.writeFile(part).catch((cause) => {
            throw storageError('file.unwritable', `cannot write ${file}`, cause);
          });
          done += part.length;
          onProgress({ done, total: Math.max(done, total) });
        }
      },
    });
    return digest.digest('hex');
  } finally {
    await handle.close();
  }
}

/** A slow line may break as often as it likes, as long as each connection brings something. */
function retryWhileItComes(
  received: () => number,
  pauseMs: number,
  signal: AbortSignal,
): RetryHandler.RetryCallback {
  let failures = 0;
  let before = 0;
  return (error, _, decide) => {
    failures = received() > before ? 1 : failures + 1;
    before = received();
    if (failures >= MOST_FAILURES) return decide(error);
    pause(pauseMs * 2 ** (failures - 1), signal).then(
      () => decide(null),
      () => decide(error),
    );
  };
}

/** @throws OperatorError `disk.full` before anything is written */
async function assertRoom(folder: string, bytes: number): Promise<void> {
  const free = await freeBytes(folder);
  if (free >= bytes) return;
  const [needed, present] = [bytes, free].map((each) => Math.ceil(each / 2 ** 20));
  throw new OperatorError({
    code: 'disk.full',
    exit: 'storage',
    message: `not enough space in ${folder}: ${needed} MiB required, ${present} MiB free`,
    fix: `free some space (${COMMAND} cache prune), or set CLUSTEROS_CACHE to a folder on another disk`,
  });
}
