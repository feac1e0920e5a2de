import type { NodeWorkload, Workload } from '../../runtime/contract/workload.ts';
import { slurmAccounting } from './accounting/workload.ts';
import { createSlurmController } from './controller.ts';
import { munge } from './munge/workload.ts';
import { createSlurmNode } from './node.ts';
import { slurmService } from './operations.ts';
import { receiptAnswers } from './receipts/answers.ts';
import { createHandOver, type HandOver } from './receipts/hand-over.ts';
import { OFFER } from './receipts/messages.ts';

const handOver = createHandOver();

export const SLURM_WORKLOADS: readonly Workload[] = [
  munge,
  { ...createSlurmController(handOver), service: slurmService },
  slurmAccounting,
  withReceipts(createSlurmNode(), handOver),
];

/** The node also answers for its receipts, and, beside the controller, for the offers of all. */
export function withReceipts(node: NodeWorkload, { offered }: HandOver): NodeWorkload {
  return { ...node, answers: { ...node.answers, ...receiptAnswers(), [OFFER]: offered } };
}
