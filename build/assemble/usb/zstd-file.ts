/**
 * A disk image as a file for zstd(1): many frames, one behind the other (RFC 8878, 3.1), so that all processors make them
 * and those of zeros are made once. Each has its checksum.
 */
import { constants, zstdCompressSync } from 'node:zlib';
import type { files } from '../../host.ts';
import type { Piece } from '../segments.ts';
import { writeAt } from '../write-at.ts';
import { withZstdThreads } from '../zstd-threads.ts';

const FRAME = 256 * 1024;
/** Most of an image is already compressed: this costs 0.2 % more bytes than level 1. */
const LEVEL = -5;

/**
 * @param size bytes of the image
 * @param fill gives its pieces to `take`, as `eachPiece` does; what is left out is zeros
 * @throws what `fill` throws, and the errors of writing
 */
export async function writeZstdFile<T>(
  out: files.FileHandle,
  size: number,
  fill: (take: (piece: Piece) => Promise<void>) => Promise<T>,
): Promise<T> {
  const zerosOf = (length: number) =>
    zstdCompressSync(Buffer.alloc(length), { params: { [constants.ZSTD_c_checksumFlag]: true } });
  const zeros = zerosOf(FRAME);
  let [next, end] = [0, 0];
  const zerosUpTo = (index: number) => new Array<Buffer>(Math.max(0, index - next)).fill(zeros);
  const result = await withZstdThreads({ blockSize: FRAME, level: LEVEL, checksum: true }, (compress) =>
    fill((piece) =>
      compress(piece, async (blocks) => {
        const frames = blocks.flatMap(({ index, frame }) => {
          const before = zerosUpTo(index);
          next = index + 1;
          return [...before, frame];
        });
        end += await writeAt(out, frames, end);
      }),
    ),
  );
  const rest = next * FRAME < size ? [zerosOf(size % FRAME)] : [];
  await writeAt(out, [...zerosUpTo(Math.floor(size / FRAME)), ...rest], end);
  return result;
}
