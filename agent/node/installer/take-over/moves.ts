/**
 * How a file that is scattered over a disk becomes one range of the same disk. Pure.
 *
 * There are two passes, and neither writes where it reads: each can be repeated from its start after a power cut.
 */

/** Bytes of the file, and their place on the disk. Whatever no extent covers is zeros. */
export type Extent = readonly [inFile: number, onDisk: number, length: number];

export interface Span {
  readonly offset: number;
  readonly length: number;
}

export interface Move {
  /** Undefined: zeros. */
  readonly from: number | undefined;
  readonly to: number;
  readonly length: number;
}

export const BLOCK = 4096;

/** @param output of `filefrag -e -b4096` @param shift where the file system starts on the disk */
export function parseExtents(output: string, shift: number): Extent[] {
  return [...output.matchAll(/^ *\d+: *(\d+)\.\. *\d+: *(\d+)\.\. *\d+: *(\d+):(.*)$/gm)]
    .filter(([, , , , flags]) => !flags?.includes('unwritten'))
    .map(([, inFile, onDisk, length]) => [
      Number(inFile) * BLOCK,
      shift + Number(onDisk) * BLOCK,
      Number(length) * BLOCK,
    ]);
}

/** The whole file, in order. */
export function movesTo(target: Span, extents: readonly Extent[]): Move[] {
  const moves: Move[] = [];
  let done = 0;
  for (const [inFile, from, length] of [...extents, [target.length, 0, 0] as const]) {
    if (inFile > done) moves.push({ from: undefined, to: target.offset + done, length: inFile - done });
    if (length > 0) moves.push({ from, to: target.offset + inFile, length });
    done = inFile + length;
  }
  return moves;
}

/**
 * `clear` moves what lies in the target out of it; `place` then fills the target.
 *
 * @param area may be overwritten; twice the length of the file is always enough
 * @returns undefined when the area is too small
 */
export function planMoves(
  extents: readonly Extent[],
  target: Span,
  area: Span,
): { clear: Move[]; place: Move[] } | undefined {
  const free = gaps(area, [target, ...extents.map(([, offset, length]) => ({ offset, length }))]).reverse();
  const targetEnd = target.offset + target.length;
  const clear: Move[] = [];
  const cleared: Extent[] = [];
  for (const [inFile, onDisk, whole] of extents) {
    for (let done = 0; done < whole; ) {
      const from = onDisk + done;
      const border = [target.offset, targetEnd].find((at) => at > from) ?? Number.POSITIVE_INFINITY;
      let length = Math.min(whole - done, border - from);
      let to = from;
      if (border === targetEnd) {
        const gap = free.pop();
        if (gap === undefined) return undefined;
        [to, length] = [gap.offset, Math.min(length, gap.length)];
        if (gap.length > length) free.push({ offset: to + length, length: gap.length - length });
        clear.push({ from, to, length });
      }
      cleared.push([inFile + done, to, length]);
      done += length;
    }
  }
  return { clear, place: movesTo(target, cleared) };
}

function gaps(area: Span, used: readonly Span[]): Span[] {
  const end = area.offset + area.length;
  const found: Span[] = [];
  let at = area.offset;
  for (const { offset, length } of [...used, { offset: end, length: 0 }].sort(
    (a, b) => a.offset - b.offset,
  )) {
    if (offset > at && offset <= end) found.push({ offset: at, length: offset - at });
    at = Math.max(at, offset + length);
  }
  return found;
}
