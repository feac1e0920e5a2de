/**
 * Which parts of an image must be written to a device, and their digests. Parts that hold nothing and of which
 * nobody asks are left out: whatever an old disk has there does no harm.
 */
import { createHash } from 'node:crypto';
import type { BlockMap, BlockRange } from '../../../agent/base/media/block-map.ts';
import { type DiskImage, eachPiece, isZero, type Piece } from '../segments.ts';

/** What is mapped or not as a whole. */
const CELL = 64 * 1024;
const EMPTY = Buffer.alloc(CELL);
/** The longest range: errors name the range, so it must not be too long. */
const LONGEST = 16 * 1024 * 1024;

/** Bytes from and to the end, which is not part of it. */
export interface Stretch {
  readonly from: number;
  readonly to: number;
}

/**
 * Walk an image once.
 *
 * @param zeros stretches that must be written although they hold nothing: tables that a file system reads
 * @param take as for {@link eachPiece}
 */
export async function mapImage(
  image: DiskImage,
  zeros: readonly Stretch[],
  take: (piece: Piece) => Promise<void>,
): Promise<BlockMap> {
  const ranges = new RangeList();
  let mapped = 0;
  /** Go on to the end of these bytes; before them the image has nothing. */
  const map = ({ offset, bytes }: Piece) => {
    for (; mapped < offset + bytes.length; mapped += CELL) {
      const at = mapped - offset;
      const cell = at < 0 ? EMPTY.subarray(0, image.size - mapped) : bytes.subarray(at, at + CELL);
      const isWanted = zeros.some(({ from, to }) => from < mapped + CELL && to > mapped);
      if (isWanted || (at >= 0 && !isZero(cell))) ranges.add(mapped, cell);
    }
  };
  await eachPiece(image, (piece) => {
    map(piece);
    return take(piece);
  });
  map({ offset: image.size, bytes: Buffer.alloc(0) });
  return { size: image.size, ranges: ranges.end() };
}

/** Joins neighbours, up to {@link LONGEST} bytes. */
class RangeList {
  readonly #ranges: BlockRange[] = [];
  #offset = 0;
  #length = 0;
  #hash = createHash('sha256');

  add(offset: number, bytes: Buffer): void {
    if (offset !== this.#offset + this.#length || this.#length + bytes.length > LONGEST) this.#close(offset);
    this.#hash.update(bytes);
    this.#length += bytes.length;
  }

  end(): readonly BlockRange[] {
    this.#close(0);
    return this.#ranges;
  }

  #close(next: number): void {
    if (this.#length > 0) {
      this.#ranges.push({
        offset: this.#offset,
        length: this.#length,
        sha256: this.#hash.digest('hex'),
      });
    }
    this.#hash = createHash('sha256');
    this.#offset = next;
    this.#length = 0;
  }
}
