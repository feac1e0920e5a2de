import type { Change, Tree } from './tree.ts';

/** The folder of a role as its holder keeps it. */
export interface Source {
  /** @param changed called after each change */
  watch(changed: () => void): void;
  /** When to take what there is, in ms since boot; undefined while there is nothing. */
  dueMs(): number | undefined;
  /** What changed and was not read yet; undefined for nothing. */
  behind(): Behind | undefined;
  /**
   * Read what changed.
   *
   * @param tree as it was taken last
   * @param keep called for each chunk that the tree does not have, before the changes that need it
   * @param isFinal nobody writes any more: what looks half done is as it stays
   */
  take(tree: Tree, keep: Keep, isFinal: boolean): Promise<readonly Change[]>;
  /** These were taken, and then not kept; `sinceMs` as `behind` said it. All there is when they are not named. */
  again(paths?: readonly string[], sinceMs?: number): void;
  close(): void;
}

export type Keep = (digest: string, bytes: Buffer) => Promise<void>;

export interface Behind {
  /** Of the oldest change, in ms since boot. */
  readonly sinceMs: number;
  /** Of the files that changed, as far as it is known. */
  readonly bytes: number;
}

/** Gives a program time to finish a few files. */
const QUIET_MS = 20;
/** One that never rests is not waited for. */
const BUSY_MS = 250;

/** When to take a generation: once the folder is quiet, and soon when it never is. Pure. */
export function dueFrom(firstMs: number, lastMs: number): number {
  return Math.min(lastMs + QUIET_MS, firstMs + BUSY_MS);
}
