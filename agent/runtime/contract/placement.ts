import { type Labels, unmet } from '../../base/config/labels.ts';
import type { WorkloadName, WorkloadSettings } from '../../base/config/workloads.ts';
import type { View } from '../../cluster/engine/controller.ts';
import { coreKeysOf } from '../../node/identity/key-uses.ts';
import type { Obstacle } from './workload.ts';

/** Whether this node is a place for the workload, by its settings and its labels. Pure. */
export function mayPlace<N extends WorkloadName>(
  name: N,
  { enabled, where }: WorkloadSettings[N],
  labels: Labels,
): true | Obstacle {
  const setting = `workloads.${name}`;
  if (!enabled) {
    return {
      reason: "disabled in this node's settings",
      endedBy: `set ${setting}.enabled to true to run it here`,
    };
  }
  const reason = unmet(where, labels);
  if (reason === undefined) return true;
  return { reason, endedBy: `change the labels with node-agent label, or change ${setting}.where` };
}

/** Whether a node is a core node, or the cluster does not tell those from workers. Pure. */
export function mayHoldSecrets({ get }: Pick<View, 'get'>, node: string): boolean {
  const key = get('clusterKey');
  return get('core')?.includes(node) ?? (key === undefined || coreKeysOf(key).length === 0);
}

/** @param worker its name */
export function noRolesOn(worker: string): Obstacle {
  return {
    reason: `only core nodes hold roles, and ${worker} is a worker`,
    endedBy: `to promote it, run node-agent label ${worker} core=yes on a core node`,
  };
}
