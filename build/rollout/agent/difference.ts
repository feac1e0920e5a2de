/** How to make a new file of an old one and of the chunks that it lacks. Pure. */
import { chunksOf } from '../../../agent/base/media/chunks.ts';

export interface Piece {
  readonly from: 'old' | 'sent';
  readonly offset: number;
  readonly length: number;
}

/** @param listed what `node-agent chunks` says of the old file; without any, all is missing */
export function differenceOf(bytes: Buffer, listed: string): { pieces: Piece[]; missing: Buffer } {
  const old = new Map<string, number>();
  let position = 0;
  for (const [line, length] of listed.matchAll(/^[0-9a-f]{16} (\d{1,7})$/gm)) {
    old.set(line, position);
    position += Number(length);
  }
  const pieces: Piece[] = [];
  const missing: Buffer[] = [];
  let missingBytes = 0;
  for (const { id, offset: start, length } of chunksOf(bytes)) {
    const found = old.get(`${id} ${length}`);
    const from = found === undefined ? 'sent' : 'old';
    const offset = found ?? missingBytes;
    if (found === undefined) {
      missing.push(bytes.subarray(start, start + length));
      missingBytes += length;
    }
    const last = pieces.at(-1);
    if (last?.from === from && last.offset + last.length === offset)
      pieces[pieces.length - 1] = { ...last, length: last.length + length };
    else pieces.push({ from, offset, length });
  }
  return { pieces, missing: Buffer.concat(missing) };
}
