import type { RoleContext } from '../../runtime/contract/workload.ts';

/** By which SLURM, and its accounting, know the cluster. */
export function clusterNameOf({ view }: Pick<RoleContext, 'view'>): string {
  return view.get('facts')?.settings.settings?.cluster.name ?? 'clusteros';
}
