import type { Workload } from '../../runtime/contract/workload.ts';
import { slurmAccounting } from './accounting/workload.ts';
import { createSlurmController } from './controller.ts';
import { munge } from './munge/workload.ts';
import { createSlurmNode } from './node.ts';
import { slurmService } from './operations.ts';
import { receiptAnswers } from './receipts/answers.ts';
import { createHandOver } from './receipts/hand-over.ts';
import { OFFER } from './receipts/messages.ts';

const handOver = createHandOver();
const node = createSlurmNode();

export const SLURM_WORKLOADS: readonly Workload[] = [
  munge,
  { ...createSlurmController(handOver), service: slurmService },
  slurmAccounting,
  { ...node, answers: { ...node.answers, ...receiptAnswers(), [OFFER]: handOver.offered } },
];
