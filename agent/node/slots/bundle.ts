/**
 * The format of an upgrade bundle, version 1. Pure.
 *
 * NAME.index is JSON lines, compressed by zstd: the header, then the chunks of the root file system in ascending order. A
 * string names a file, and `[sha256, offset, length, offset in that file]` is a chunk; one that belongs to no file lacks
 * the last number. NAME.bundle is a sequence of records, one for each distinct chunk: its SHA-256, a length (32 bits,
 * little endian) and a zstd frame. Any selection of records is again such a sequence.
 */
import { hash } from 'node:crypto';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import * as z from 'zod';
import { AgentError, expected } from '../../base/errors.ts';

export const digest = z.string().regex(/^[0-9a-f]{64}$/);
export const buildName = z.string().regex(/^[\w.+:~-]{1,64}$/);

export const headerSchema = z.object({
  version: z.literal(1),
  /** As in image.json. */
  id: buildName,
  build: buildName,
  epoch: z.int(),
  variant: z.enum(['metal', 'virtual']),
  /** Name to version; k3s is among them. */
  packages: z.record(z.string(), z.string()),
  map: z.object({
    size: z.int(),
    ranges: z.array(z.object({ offset: z.int(), length: z.int(), sha256: digest })).readonly(),
  }),
});
export type Header = z.infer<typeof headerSchema>;

export type IndexLine = string | readonly [sha256: string, offset: number, length: number, inFile?: number];

export interface Chunk {
  readonly sha256: string;
  /** In the file system. */
  readonly offset: number;
  readonly length: number;
  /** Relative to the root. */
  readonly file?: string | undefined;
  readonly inFile: number;
}

export const LONGEST_CHUNK = 128 * 1024;
const HEAD = 36;
/** zstd adds a few bytes to what it cannot compress. */
export const LONGEST_RECORD = LONGEST_CHUNK + 1024;

export function indexOf(bundle: string): string {
  return bundle.replace(/\.bundle$/, '.index');
}

export function recordOf(sha256: string, bytes: Uint8Array): Buffer {
  const frame = zstdCompressSync(bytes);
  const head = Buffer.alloc(HEAD);
  head.write(sha256, 'hex');
  head.writeUInt32LE(frame.length, 32);
  return Buffer.concat([head, frame]);
}

export function nameOf(record: Buffer): string {
  return record.toString('hex', 0, 32);
}

/** The chunk in a record; undefined when it is not what the record's name says. */
export function contentOf(record: Buffer): Buffer | undefined {
  try {
    const bytes = zstdDecompressSync(record.subarray(HEAD), { maxOutputLength: LONGEST_CHUNK });
    return hash('sha256', bytes) === nameOf(record) ? bytes : undefined;
  } catch (error) {
    return isZstdError(error) ? undefined : expected(error, 'ERR_BUFFER_TOO_LARGE');
  }
}

export function isZstdError(error: unknown): boolean {
  return error instanceof Error && 'code' in error && /^Z(STD)?_/.test(String(error.code));
}

/** @throws AgentError `upgrade.damaged` */
export async function* recordsIn(pieces: AsyncIterable<Buffer> | Iterable<Buffer>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  for await (const piece of pieces) {
    rest = Buffer.concat([rest, piece]);
    while (rest.length >= HEAD) {
      const length = HEAD + rest.readUInt32LE(32);
      if (length > LONGEST_RECORD) throw damaged('a chunk has an invalid length');
      if (rest.length < length) break;
      yield rest.subarray(0, length);
      rest = rest.subarray(length);
    }
  }
  if (rest.length > 0) throw damaged('it is truncated');
}

export function damaged(why: string, cause?: unknown): AgentError {
  return new AgentError({
    code: 'upgrade.damaged',
    exit: 'refused',
    message: `the bundle is damaged: ${why}`,
    fix: 'copy its whole folder again, or build it again',
    cause,
  });
}
