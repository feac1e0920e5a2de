import { type Labels, unmet } from '../../base/config/labels.ts';
import type { WorkloadName, WorkloadSettings } from '../../base/config/workloads.ts';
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
