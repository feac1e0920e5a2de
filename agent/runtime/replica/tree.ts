import { hash } from 'node:crypto';

/** A file, or a folder when it has no size. */
export interface Entry {
  /** Permission bits. */
  readonly mode: number;
  /** Bytes of a file; absent for a folder. */
  readonly size?: number | undefined;
  /** Digests of the chunks of a file, in order; see {@link chunkBytes}. */
  readonly chunks: readonly string[];
}

/** A path below the folder and what is there now; nothing when it is gone. */
export type Change = readonly [path: string, entry?: Entry | undefined];

/** What a folder holds, by path. Changed in place: with 100,000 files a copy for each generation is too much. */
export interface Tree {
  readonly entries: Map<string, Entry>;
  /** Sum of the entries' digests, so that a change costs as much as it changes. */
  sum: bigint;
}

const SMALLEST_CHUNK = 64 * 1024;
const MOST_CHUNKS = 1024;
const LONGEST_PATH = 4096;
const MODULUS = 2n ** 256n;

export function emptyTree(): Tree {
  return { entries: new Map(), sum: 0n };
}

/**
 * Bytes of each chunk but the last of a file of this size: a power of two, so that a file that grows keeps its chunks
 * until it has doubled, and a list of at most some thousand digests. Pure.
 */
export function chunkBytes(size: number): number {
  let bytes = SMALLEST_CHUNK;
  while (bytes * MOST_CHUNKS < size) bytes *= 2;
  return bytes;
}

/** SHA-256 of a chunk, 144 bits of it as base64url. */
export function chunkDigest(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'base64url').slice(0, 24);
}

export function applyChanges(tree: Tree, changes: Iterable<Change>): void {
  for (const [path, entry] of changes) {
    const before = tree.entries.get(path);
    if (before !== undefined) tree.sum -= entryDigest(path, before);
    if (entry === undefined) tree.entries.delete(path);
    else {
      tree.entries.set(path, entry);
      tree.sum += entryDigest(path, entry);
    }
  }
  tree.sum = ((tree.sum % MODULUS) + MODULUS) % MODULUS;
}

/** Says what a tree holds, whatever the order of the changes: two trees of one digest are equal. */
export function treeDigest({ sum }: Pick<Tree, 'sum'>): string {
  return sum.toString(16).padStart(64, '0');
}

export function isSameEntry(a: Entry | undefined, b: Entry | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  const same = a.mode === b.mode && a.size === b.size && a.chunks.length === b.chunks.length;
  return same && a.chunks.every((chunk, index) => chunk === b.chunks[index]);
}

/** Whether it stays below the folder that it is joined to: others wrote it. Pure. */
export function isInside(path: string): boolean {
  if (path === '' || path.length > LONGEST_PATH || path.includes('\0')) return false;
  return path.split('/').every((part) => part !== '' && part !== '.' && part !== '..');
}

function entryDigest(path: string, { mode, size, chunks }: Entry): bigint {
  return BigInt(`0x${hash('sha256', JSON.stringify([path, mode, size ?? null, ...chunks]), 'hex')}`);
}
