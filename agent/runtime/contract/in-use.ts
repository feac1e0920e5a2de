import type { Paths } from '../../base/paths.ts';
import type { Workload } from './workload.ts';

/** Whether users have left work in a cluster of one node, which is this one. */
export async function isAnyUsed(workloads: readonly Workload[], paths: Paths): Promise<boolean> {
  return (await Promise.all(workloads.map(({ isUsed }) => isUsed?.(paths)))).includes(true);
}
