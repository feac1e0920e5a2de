/** A thread of {@link import('./zstd-threads.ts')}. It answers each task with the lengths of its frames. */
import { type ZstdOptions, zstdCompressSync } from 'node:zlib';
import { answerQuestions } from './thread.ts';

export interface Task {
  readonly blocks: readonly Uint8Array[];
  /** Shared memory for their frames, one behind the other. */
  readonly into: Uint8Array;
  readonly params: NonNullable<ZstdOptions['params']>;
}

answerQuestions(compress);

function compress({ blocks, into, params }: Task): number[] {
  let at = 0;
  return blocks.map((block) => {
    const frame = zstdCompressSync(block, {
      params,
      // Knowing the size, zstd sets up small tables instead of several MiB: twice as fast.
      pledgedSrcSize: block.length,
      // Room for all of it, whatever it holds (zstd.h, ZSTD_COMPRESSBOUND).
      chunkSize: block.length + (block.length >> 8) + 128,
    });
    const length = frame.copy(into, at);
    at += length;
    // Frees it at once, so the next frame gets the same memory. Small ones share theirs.
    if (block.length >= Buffer.poolSize) frame.buffer.transfer(0);
    return length;
  });
}
