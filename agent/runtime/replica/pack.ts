import { promisify } from 'node:util';
import {
  constants,
  crc32,
  zstdCompress,
  zstdCompressSync,
  zstdDecompress,
  zstdDecompressSync,
} from 'node:zlib';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import type { Position } from './position.ts';
import { type Change, chunkDigest, isInside } from './tree.ts';

/**
 * What a node stores and sends: changes of a tree, and the chunks that they need and nobody had before.
 *
 *   magic, CRC-32 of all that follows it, then lengths of the three parts (five numbers of 32 bits)
 *   head: JSON, all that a node needs that only keeps it
 *   list: JSON by zstd, the changes, and digests and lengths of the chunks
 *   body: the chunks by zstd, one after the other
 */
export interface Pack {
  readonly head: PackHead;
  readonly changes: readonly Change[];
  /** Digest and bytes. */
  readonly chunks: readonly (readonly [digest: string, bytes: Buffer])[];
}

export interface PackHead {
  readonly at: Position;
  /** Of the pack before; '' for the first of a whole state. */
  readonly after: Position;
  /** With this pack a generation is whole. */
  readonly whole?: Whole | undefined;
}

/** A generation: all that a holder kept at one moment. */
export interface Whole {
  /** Counts up over all holders. */
  readonly generation: number;
  /** See `treeDigest`. */
  readonly digest: string;
  /** ISO 8601, the holder's clock. */
  readonly takenAt: string;
  /** The units had stopped in order. */
  readonly clean: boolean;
  readonly facts: Readonly<Record<string, string>>;
}

/** Where a pack is in some bytes. */
export interface PackPlace {
  readonly head: PackHead;
  readonly offset: number;
  readonly length: number;
}

const MAGIC = 0x31_4b_50_43;
const PREFIX_BYTES = 20;
const MOST_HEAD_BYTES = 8 * 1024;
/** A list of a hundred thousand files, or a body of {@link DRAFT_BYTES}, with room to spare. */
export const MOST_PACK_BYTES = 64 * 2 ** 20;
const MOST_INFLATED_BYTES = 256 * 2 ** 20;
/** A pack is closed once its chunks have as many bytes. */
export const DRAFT_BYTES = 4 * 2 ** 20;
/** What takes longer than a millisecond is for another thread. */
const SYNC_BYTES = 128 * 1024;

const NONE: ReadonlySet<string> = new Set();
const LEVEL = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };
const compressAside = promisify<Buffer, typeof LEVEL, Buffer>(zstdCompress);
const inflateAside = promisify<Buffer, { maxOutputLength: number }, Buffer>(zstdDecompress);

/** They go into a record that must stay readable. */
const FACTS_BYTES = 1024;
export const factsSchema = z
  .record(z.string(), z.string())
  .refine((facts) => JSON.stringify(facts).length <= FACTS_BYTES, `expected at most ${FACTS_BYTES} bytes`);
const position = z.string().regex(/^(\d{1,20}\.\d{1,15}\.\d{1,9}(\/[\w-]{1,40})?)?$/);
export const wholeSchema = z.object({
  generation: z.int().min(0),
  digest: z.string().regex(/^[0-9a-f]{64}$/),
  takenAt: z.iso.datetime(),
  clean: z.boolean(),
  facts: factsSchema,
});
const headSchema = z.object({ at: position, after: position, whole: wholeSchema.optional() });

/** A change as it is written: a path that is gone, or a path, its mode, its size (null for a folder) and its chunks. */
type Line = readonly [string] | readonly [string, number, number | null, ...string[]];
// Plain checks: a schema for each line took most of the time, and a list may have a hundred thousand.
const listSchema = z.object({
  changes: z.custom<readonly Line[]>((lines) => Array.isArray(lines) && lines.every(isLine)),
  chunks: z.custom<readonly (readonly [string, number])[]>(
    (lines) => Array.isArray(lines) && lines.every(isChunkLine),
  ),
});

function isLine(line: unknown): boolean {
  if (!Array.isArray(line) || typeof line[0] !== 'string' || !isInside(line[0])) return false;
  if (line.length === 1) return true;
  const [, mode, size, ...chunks] = line;
  return isCount(mode) && mode <= 0o7777 && (size === null || isCount(size)) && chunks.every(isDigest);
}

function isChunkLine(line: unknown): boolean {
  return Array.isArray(line) && line.length === 2 && isDigest(line[0]) && isCount(line[1]);
}

function isDigest(value: unknown): boolean {
  return typeof value === 'string' && /^[\w-]{24}$/.test(value);
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}

export async function encodePack({ head, changes, chunks }: Pack): Promise<Buffer> {
  const list = {
    changes: changes.map(([path, entry]) =>
      entry === undefined ? [path] : [path, entry.mode, entry.size ?? null, ...entry.chunks],
    ),
    chunks: chunks.map(([name, bytes]) => [name, bytes.length]),
  };
  const parts = [
    Buffer.from(JSON.stringify(head)),
    await deflate(Buffer.from(JSON.stringify(list))),
    await deflate(Buffer.concat(chunks.map(([, bytes]) => bytes))),
  ];
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32LE(MAGIC, 0);
  for (const [index, part] of parts.entries()) prefix.writeUInt32LE(part.length, 8 + index * 4);
  const pack = Buffer.concat([prefix, ...parts]);
  pack.writeUInt32LE(crc32(pack.subarray(8)), 4);
  return pack;
}

/**
 * The packs that some bytes begin with; the first one that is damaged or not whole ends them. Never throws.
 *
 * @returns `needs`: bytes of the pack that follows, when only its beginning is there
 */
export function findPacks(bytes: Buffer): { packs: readonly PackPlace[]; end: number; needs?: number } {
  const packs: PackPlace[] = [];
  let end = 0;
  while (end + PREFIX_BYTES <= bytes.length) {
    if (bytes.readUInt32LE(end) !== MAGIC) return { packs, end };
    const [headBytes, listBytes, bodyBytes] = lengthsAt(bytes, end);
    const length = PREFIX_BYTES + headBytes + listBytes + bodyBytes;
    if (headBytes > MOST_HEAD_BYTES || length > MOST_PACK_BYTES) return { packs, end };
    if (end + length > bytes.length) return { packs, end, needs: length };
    const pack = bytes.subarray(end, end + length);
    const head = crc32(pack.subarray(8)) === pack.readUInt32LE(4) ? headIn(pack, headBytes) : undefined;
    if (head === undefined) return { packs, end };
    packs.push({ head, offset: end, length });
    end += length;
  }
  return end < bytes.length ? { packs, end, needs: PREFIX_BYTES } : { packs, end };
}

/**
 * Read a pack that {@link findPacks} found.
 *
 * @param wanted the chunks to read, by digest; none unless given
 * @throws AgentError `replica.damaged` for what no sound holder wrote
 */
export async function decodePack(
  pack: Buffer,
  head: PackHead,
  wanted: ReadonlySet<string> = NONE,
): Promise<Pack> {
  try {
    const [headBytes, listBytes] = lengthsAt(pack, 0);
    const [listAt, bodyAt] = [PREFIX_BYTES + headBytes, PREFIX_BYTES + headBytes + listBytes];
    const list = listSchema.parse(
      JSON.parse((await inflate(pack.subarray(listAt, bodyAt))).toString('utf8')),
    );
    const changes = list.changes.map(([path, mode, size, ...chunks]): Change => {
      if (mode === undefined) return [path];
      return [path, size === null || size === undefined ? { mode, chunks: [] } : { mode, size, chunks }];
    });
    const hasWanted = list.chunks.some(([name]) => wanted.has(name));
    const chunks = hasWanted ? cut(await inflate(pack.subarray(bodyAt)), list.chunks, wanted) : [];
    return { head, changes, chunks };
  } catch (cause) {
    throw damaged('a pack cannot be read', cause);
  }
}

export function damaged(evidence: string, cause?: unknown): AgentError {
  return new AgentError({
    code: 'replica.damaged',
    exit: 'storage',
    message: "a copy of a role's state is damaged",
    evidence,
    fix: "check this node's disk (dmesg, smartctl); another copy is used",
    cause,
  });
}

function cut(
  body: Buffer,
  chunks: readonly (readonly [string, number])[],
  wanted: ReadonlySet<string>,
): Pack['chunks'] {
  let offset = 0;
  return chunks.flatMap(([name, length]) => {
    const bytes = body.subarray(offset, offset + length);
    offset += length;
    if (!wanted.has(name)) return [];
    if (chunkDigest(bytes) !== name) throw new Error(`the chunk ${name} does not match its digest`);
    return [[name, bytes] as const];
  });
}

function headIn(pack: Buffer, bytes: number): PackHead | undefined {
  try {
    return headSchema.safeParse(JSON.parse(pack.toString('utf8', PREFIX_BYTES, PREFIX_BYTES + bytes))).data;
  } catch {
    // What another wrote and is no JSON is no pack.
    return undefined;
  }
}

function lengthsAt(bytes: Buffer, offset: number): [number, number, number] {
  return [8, 12, 16].map((at) => bytes.readUInt32LE(offset + at)) as [number, number, number];
}

async function deflate(bytes: Buffer): Promise<Buffer> {
  return bytes.length <= SYNC_BYTES ? zstdCompressSync(bytes, LEVEL) : compressAside(bytes, LEVEL);
}

async function inflate(bytes: Buffer): Promise<Buffer> {
  const limit = { maxOutputLength: MOST_INFLATED_BYTES };
  return bytes.length <= SYNC_BYTES ? zstdDecompressSync(bytes, limit) : inflateAside(bytes, limit);
}
