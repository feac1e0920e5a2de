import { ownPorts, type Port } from '../../base/config/ports.ts';
import type { Settings } from '../../base/config/settings.ts';
import type { Workload } from './workload.ts';

/** Every port that a node with these settings may listen on: its own, and those of the workloads that it may run. Pure. */
export function portTable(settings: Settings, workloads: readonly Workload[]): readonly Port[] {
  const enabled = workloads.filter(({ name }) => settings.workloads[name].enabled);
  return [...ownPorts(settings), ...enabled.flatMap(({ ports }) => ports?.(settings) ?? [])];
}
