/** Parts of a run, for several machines or several evenings. Pure. */
import type { Times } from './times.ts';

export interface Shard {
  /** From 1. */
  readonly number: number;
  readonly of: number;
}

/** Each file is in one part, the same on every machine: the longest goes to the part that has least. */
export function filesOfShard(files: readonly string[], seconds: Times, { number, of }: Shard): string[] {
  const length = (file: string) => seconds[file] ?? 1;
  const sums = Array.from({ length: Math.min(of, files.length) }, () => 0);
  return files
    .toSorted((a, b) => length(b) - length(a) || (a < b ? -1 : 1))
    .filter((file) => {
      const least = sums.indexOf(Math.min(...sums));
      sums[least] += length(file);
      return least === number - 1;
    });
}
