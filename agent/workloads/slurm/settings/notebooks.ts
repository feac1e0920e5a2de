import type { Additions } from './additions.ts';

/** In images whose hub prefers the partition below. */
export const SHARES_CORES = '/usr/lib/clusteros/notebooks/shares-cores';

/**
 * The operator's lines, and a partition whose jobs reserve no core. Pure.
 *
 * A job that shares cores gets the same node as others only if their partitions have FORCE too. With FORCE, a job avoids
 * the cores of its own partition and of higher tiers, and no others (cons_tres, job_test.c). So jobs in two partitions of
 * the operator would get the same cores: with any, nothing is shared.
 *
 * @param share notebooks on one core
 */
export function withNotebooks({ partitions, extra }: Additions, share: number): readonly string[] {
  const isOwn = (line: string): boolean => /PartitionName=(?!DEFAULT\s)|OverSubscribe|Preempt/i.test(line);
  if (share === 1 || Object.keys(partitions).length > 0 || extra.some(isOwn)) return extra;
  return [
    'PartitionName=DEFAULT OverSubscribe=FORCE:1',
    ...extra,
    `PartitionName=notebooks Nodes=ALL OverSubscribe=FORCE:${share} PriorityTier=0`,
  ];
}
