/**
 * A disk or file system image as a list of what is where, so that no image is ever written twice: the file
 * system says where its blocks go, the partition table shifts them, the qcow2 writer reads them once.
 */
import { type files, thisMachine } from '../host.ts';
import { WindowReader } from './window-reader.ts';

/** Bytes from memory or from a part of an open file. Everything outside all segments reads as zeros. */
export interface Segment {
  /** Where it goes, in bytes from the start of the image. */
  readonly offset: number;
  /** Length in bytes. */
  readonly length: number;
  readonly source: Uint8Array | FilePart;
}

interface FilePart {
  readonly handle: files.FileHandle;
  /** Where the bytes start in that file. */
  readonly position: number;
}

export interface DiskImage {
  /** Size in bytes of the whole image, holes included. */
  readonly size: number;
  /** Sorted by offset; they never overlap. */
  readonly segments: readonly Segment[];
}

/** Bytes of an image that are handled together. */
export const PIECE = 2 * 1024 * 1024;
/** Who reads and writes keeps no more than eight busy. */
export const THREADS = Math.min(8, thisMachine.availableParallelism());

export interface Piece {
  /** Bytes from the start of the image. */
  readonly offset: number;
  readonly bytes: Buffer;
}

/** An image of these bytes. */
export function imageOf(bytes: Uint8Array): DiskImage {
  return inOrder(bytes.length, [{ offset: 0, length: bytes.length, source: bytes }]);
}

/** The same segments, moved by `by` bytes. */
export function shift(segments: readonly Segment[], by: number): Segment[] {
  return segments.map((segment) => ({ ...segment, offset: segment.offset + by }));
}

/** Sort and check: an overlap is an internal error and would corrupt the image. */
export function inOrder(size: number, segments: readonly Segment[]): DiskImage {
  const sorted = segments.filter((segment) => segment.length > 0).sort((a, b) => a.offset - b.offset);
  let end = 0;
  for (const segment of sorted) {
    if (segment.offset < end) throw new Error(`segments overlap at byte ${segment.offset}`);
    end = segment.offset + segment.length;
  }
  if (end > size) throw new Error(`segments end at byte ${end}, beyond the image's end at ${size}`);
  return { size, segments: sorted };
}

/**
 * Walk an image in chunks of a fixed size and hand out those that hold any data. Chunks that no segment
 * touches are skipped, so a sparse image costs what it holds.
 *
 * @param chunkSize bytes, a power of two
 * @param place gives the memory for the next chunk, of any content
 */
export async function* chunks(
  image: DiskImage,
  chunkSize: number,
  place: () => Buffer = () => Buffer.allocUnsafe(chunkSize),
): AsyncGenerator<{ index: number; bytes: Buffer }> {
  const readers: Readers = new Map();
  let next = 0;
  for (let index = 0; next < image.segments.length; index++) {
    const first = image.segments[next];
    if (first === undefined) return;
    index = Math.max(index, Math.floor(first.offset / chunkSize));
    const start = index * chunkSize;
    const end = start + chunkSize;
    const bytes = place();
    let filled = 0;
    for (let at = next; at < image.segments.length; at++) {
      const segment = image.segments[at];
      if (segment === undefined || segment.offset >= end) break;
      bytes.fill(0, filled, Math.max(filled, segment.offset - start));
      await copyInto(bytes, start, end, segment, readers);
      filled = Math.min(end, segment.offset + segment.length) - start;
      if (segment.offset + segment.length <= end) next = at + 1;
    }
    bytes.fill(0, filled);
    yield { index, bytes };
  }
}

/**
 * Walk an image in pieces of {@link PIECE} bytes of shared memory, without those that no segment touches.
 *
 * @param take the next ones come before it has resolved, which it does when it needs the bytes no more
 */
export async function eachPiece(image: DiskImage, take: (piece: Piece) => Promise<void>): Promise<void> {
  const underWay: { readonly bytes: Buffer; readonly taken: Promise<void> }[] = [];
  let free: Buffer | undefined;
  const place = () => free ?? Buffer.from(new SharedArrayBuffer(PIECE));
  for await (const { index, bytes } of chunks(image, PIECE, place)) {
    const offset = index * PIECE;
    const taken = take({ offset, bytes: bytes.subarray(0, image.size - offset) });
    // It is thrown where it is awaited.
    taken.catch(() => {});
    underWay.push({ bytes, taken });
    const oldest = underWay.length > 3 * THREADS ? underWay.shift() : undefined;
    await oldest?.taken;
    free = oldest?.bytes;
  }
  await Promise.all(underWay.map(({ taken }) => taken));
}

/** All bytes of a small image. */
export async function wholeImage({ size, segments }: DiskImage): Promise<Buffer> {
  const bytes = Buffer.alloc(size);
  const readers: Readers = new Map();
  for (const segment of segments) await copyInto(bytes, 0, size, segment, readers);
  return bytes;
}

/** Whether a chunk, of at least one byte, is all zeros. */
export function isZero(bytes: Buffer): boolean {
  return bytes[0] === 0 && bytes.compare(bytes, 1, bytes.length, 0, bytes.length - 1) === 0;
}

/** One reader for each source file. */
type Readers = Map<files.FileHandle, WindowReader>;

async function copyInto(
  bytes: Buffer,
  start: number,
  end: number,
  segment: Segment,
  readers: Readers,
): Promise<void> {
  const from = Math.max(start, segment.offset);
  const to = Math.min(end, segment.offset + segment.length);
  const { source } = segment;
  if (source instanceof Uint8Array) {
    bytes.set(source.subarray(from - segment.offset, to - segment.offset), from - start);
    return;
  }
  const reader = readers.get(source.handle) ?? new WindowReader(source.handle);
  readers.set(source.handle, reader);
  await reader.copy(source.position + from - segment.offset, to - from, bytes, from - start);
}
