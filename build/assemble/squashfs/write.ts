/**
 * Writes a squashfs, compressed with zstd on all processors, in one pass over its files.
 *
 * mksquashfs gives the same, but from files or a pipe that would have to be written first, and in bytes that depend on its
 * version.
 */
import type { files } from '../../host.ts';
import type { Piece } from '../segments.ts';
import { writeAt } from '../write-at.ts';
import { withZstdThreads } from '../zstd-threads.ts';
import { BLOCK_SIZE, encodeTables, type StoredFile, SUPERBLOCK_SIZE, UNCOMPRESSED_BLOCK } from './tables.ts';

/** zstd level. Higher ones gain little, and its speed limits the build. */
export const LEVEL = 3;

/**
 * Begin the next file, once all pieces of the one before have been taken.
 *
 * @returns takes its pieces, as `eachPiece` gives them; what is left out is a hole
 */
export type AddFile = (file: Pick<StoredFile, 'path' | 'mode' | 'size'>) => (piece: Piece) => Promise<void>;

/**
 * @param epoch the time of all files, seconds since 1970
 * @param fill adds the files
 * @throws what `fill` throws, and the errors of writing
 */
export async function writeSquashfs(
  out: files.FileHandle,
  epoch: number,
  fill: (add: AddFile) => Promise<void>,
): Promise<void> {
  const stored: StoredFile[] = [];
  let end = SUPERBLOCK_SIZE;
  await withZstdThreads({ blockSize: BLOCK_SIZE, level: LEVEL }, (compress) =>
    fill((file) => {
      const lengths = new Array<number>(Math.ceil(file.size / BLOCK_SIZE)).fill(0);
      stored.push({ ...file, start: end, blocks: lengths });
      return (piece) =>
        compress(piece, async (blocks) => {
          const kept = blocks.map(({ index, bytes, frame }) => {
            const isSmaller = frame.length < bytes.length;
            lengths[index] = isSmaller ? frame.length : bytes.length | UNCOMPRESSED_BLOCK;
            return isSmaller ? frame : bytes;
          });
          end += await writeAt(out, kept, end);
        });
    }),
  );
  const { superblock, tables } = encodeTables(stored, end, epoch);
  await writeAt(out, tables, end);
  await writeAt(out, superblock, 0);
}
