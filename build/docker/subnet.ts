import { K3S_RANGES } from '../../agent/workloads/k3s/ranges.ts';
import { meshRange, overlapped } from '../../settings/ranges.ts';
import { OperatorError } from '../errors.ts';
import { DEFAULT_SUBNET } from './spec.ts';

/** @throws OperatorError `flag.invalid` when the nodes' own ranges would hide a part of their network */
export function assertSubnetApart(subnet: string, mesh: string, runsPods: boolean): void {
  const ranges = [meshRange(mesh), ...(runsPods ? K3S_RANGES : [])];
  const found = overlapped(subnet, ranges);
  if (found === undefined) return;
  const free = [DEFAULT_SUBNET, '172.28.0.0/16', '192.168.90.0/24'].find((it) => !overlapped(it, ranges));
  throw new OperatorError({
    code: 'flag.invalid',
    message: `--subnet ${subnet} overlaps ${found.name} ${found.range}`,
    fix: `choose another network: --subnet ${free}`,
  });
}
