import { hash } from 'node:crypto';
import { chunksOf } from '../../base/media/chunks.ts';

/** Bytes of a file that are cut at a time. */
export const CUT_WINDOW = 4 * 2 ** 20;
/** `chunksOf` would not cut less than this either. */
const SMALL = 24 * 1024;

interface Cut {
  readonly sha256: string;
  readonly offset: number;
  readonly length: number;
}

/**
 * The chunks at the start of a window, as they would be in the whole file. Pure.
 *
 * @returns of a full window all but the last one, with which the next window starts
 */
export function cutWindow(bytes: Buffer): Cut[] {
  if (bytes.length === 0) return [];
  const cuts = bytes.length <= SMALL ? [{ offset: 0, length: bytes.length }] : chunksOf(bytes);
  return (bytes.length < CUT_WINDOW ? cuts : cuts.slice(0, -1)).map(({ offset, length }) => ({
    sha256: hash('sha256', bytes.subarray(offset, offset + length)),
    offset,
    length,
  }));
}
