import type { Workload } from '../../runtime/contract/workload.ts';
import { slurmAccounting } from './accounting/workload.ts';
import { createSlurmController } from './controller.ts';
import { munge } from './munge/workload.ts';
import { createSlurmNode } from './node.ts';
import { slurmService } from './operations.ts';

export const SLURM_WORKLOADS: readonly Workload[] = [
  munge,
  { ...createSlurmController(), service: slurmService },
  slurmAccounting,
  createSlurmNode(),
];
