import type { OwnRange } from '../../../settings/ranges.ts';
import type { Settings } from '../../base/config/settings.ts';
import { files } from '../../base/host.ts';
import { K3S, RANGES } from './config.ts';

const fix = 'use another network or a narrower route, or disable k3s: the Kubernetes ranges are fixed';

export const K3S_RANGES: readonly OwnRange[] = [
  { range: RANGES.services, name: 'the Kubernetes service range', fix },
  { range: RANGES.pods, name: 'the Kubernetes pod range', fix },
];

/** None on a node that does not run k3s. */
export function k3sRanges({ workloads }: Settings): readonly OwnRange[] {
  const isEnabled = workloads['k3s-server'].enabled || workloads['k3s-agent'].enabled;
  return isEnabled && files.markOf(K3S) !== undefined ? K3S_RANGES : [];
}
