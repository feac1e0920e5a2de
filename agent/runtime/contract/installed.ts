import { children } from '../../base/host.ts';
import type { Workload } from './workload.ts';

/** Those whose programs this machine has: an image may leave them out. */
export function installed<W extends Workload>(workloads: readonly W[]): readonly W[] {
  return workloads.filter(({ program }) => program === undefined || children.programExists(program));
}
