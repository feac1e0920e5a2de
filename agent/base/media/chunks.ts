/**
 * Cuts a file where its content says so: an insertion changes the chunks around it, and no others. Pure.
 *
 * Agents of other versions cut too. Any change here makes the next update send the whole program once.
 * Source: the gear hash, as in Xia et al., "FastCDC", USENIX ATC 2016.
 */
import { hash } from 'node:crypto';

interface Chunk {
  /** The start of its SHA-256: whoever joins chunks checks the digest of the whole. */
  readonly id: string;
  readonly offset: number;
  readonly length: number;
}

const SHORTEST = 24 * 1024;
const LONGEST = 128 * 1024;
/** Of the hash, that are zero at a cut: chunks have 32 KiB on average. */
const BITS = 13;

export function chunksOf(bytes: Uint8Array): Chunk[] {
  const gear = Int32Array.from({ length: 256 }, (_, byte) =>
    hash('sha256', `${byte}`, 'buffer').readInt32BE(),
  );
  const chunks: Chunk[] = [];
  for (let offset = 0; offset < bytes.length; ) {
    const length = firstCut(bytes.subarray(offset, offset + LONGEST), gear);
    chunks.push({ id: hash('sha256', bytes.subarray(offset, offset + length)).slice(0, 16), offset, length });
    offset += length;
  }
  return chunks;
}

function firstCut(bytes: Uint8Array, gear: Int32Array): number {
  let rolling = 0;
  for (let at = SHORTEST; at < bytes.length; at++) {
    rolling = ((rolling << 1) + (gear[bytes[at] ?? 0] ?? 0)) | 0;
    if (rolling >>> (32 - BITS) === 0) return at + 1;
  }
  return bytes.length;
}
