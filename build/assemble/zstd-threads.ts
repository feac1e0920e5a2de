/**
 * zstd for the blocks of an image, on all processors. Node's own asynchronous calls spend as much on each block of 64 KiB
 * as zstd does. All bytes stay in shared memory that is used again: for new memory the collector would walk a heap with a
 * whole file system's tree again and again.
 */
import { constants } from 'node:zlib';
import { isZero, PIECE, type Piece, THREADS } from './segments.ts';
import { startThread } from './thread.ts';
import type { Task } from './zstd-thread.ts';

interface Block {
  /** Blocks before it in the image. */
  readonly index: number;
  readonly bytes: Buffer;
  /** May be a little longer than the bytes. */
  readonly frame: Buffer;
}

/**
 * @param piece begins with a block, and has at most {@link PIECE} bytes
 * @param keep gets the blocks that hold anything, once that of the piece before has resolved; they are valid until it does
 * @throws what `keep` throws, also that of an earlier piece
 */
type Compress = (piece: Piece, keep: (blocks: readonly Block[]) => Promise<void>) => Promise<void>;

interface ZstdBlocks {
  /** Bytes, a power of two from 4096 on. */
  readonly blockSize: number;
  /** zstd's level; below 1 are its fast ones. */
  readonly level: number;
  /** Whether each frame has one. */
  readonly checksum?: boolean;
}

export async function withZstdThreads<T>(
  { blockSize, level, checksum = false }: ZstdBlocks,
  work: (compress: Compress) => Promise<T>,
): Promise<T> {
  const threads = Array.from({ length: THREADS }, () =>
    startThread<Task, number[]>(new URL('./zstd-thread.ts', import.meta.url)),
  );
  const params = { [constants.ZSTD_c_compressionLevel]: level, [constants.ZSTD_c_checksumFlag]: checksum };
  const free: Buffer[] = [];
  let turn = 0;
  let kept = Promise.resolve();
  const compress: Compress = (piece, keep) => {
    if (piece.bytes.length > PIECE) throw new Error(`a piece has ${piece.bytes.length} bytes`);
    const blocks = filledBlocks(piece, blockSize);
    const into = free.pop() ?? Buffer.from(new SharedArrayBuffer(PIECE + PIECE / 32));
    const asked = threads[turn++ % THREADS]?.ask({ blocks: blocks.map(({ bytes }) => bytes), into, params });
    kept = kept.then(async () => {
      const lengths = (await asked) ?? [];
      let end = 0;
      const next = (length = 0) => {
        end += length;
        return into.subarray(end - length, end);
      };
      await keep(blocks.map((block, at) => ({ ...block, frame: next(lengths[at]) })));
      free.push(into);
    });
    return kept;
  };
  try {
    return await work(compress);
  } finally {
    await Promise.allSettled([kept, ...threads.map((thread) => thread.end())]);
  }
}

function filledBlocks({ offset, bytes }: Piece, blockSize: number) {
  return Array.from({ length: Math.ceil(bytes.length / blockSize) }, (_, at) => ({
    index: offset / blockSize + at,
    bytes: bytes.subarray(at * blockSize, (at + 1) * blockSize),
  })).filter((block) => !isZero(block.bytes));
}
