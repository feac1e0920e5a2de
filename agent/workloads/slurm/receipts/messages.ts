/** Between the node with the controller and the nodes that have receipts; see `RoleContext.ask`. */
import * as z from 'zod';
import { jobNumber } from '../jobs-here.ts';
import { orderSchema } from '../recovery/resubmit.ts';

/** That SLURM has accepted a job of this user under this number. Any user can claim any number, but only as themselves. */
const claim = z.object({ job: jobNumber, user: z.int().min(0) });
export type Claim = z.infer<typeof claim>;
/** As many as fit into a message. */
export const MOST_CLAIMS = 1_500;
export const claims = z.array(claim).max(MOST_CLAIMS);

/** To the holder, with claims. It answers with those whose receipts are no longer needed. */
export const OFFER = 'slurm-offer';

/** To a node, which answers with its claims from a number on. */
export const CLAIMS_HERE = 'slurm-claims';
export const claimsQuestion = z.object({ from: z.number() });

/** To a node, which runs sbatch with a receipt. It answers with an outcome, or `busy`: then it gets the same order again. */
export const SUBMIT_HERE = 'slurm-submit';
export const submitQuestion = claim.extend({ order: orderSchema });

/** Whether a receipt is that of a job. Root may have submitted it for its user, with `--uid`. Pure. */
export function isReceiptOf(receipt: Claim, { job, user }: Claim): boolean {
  return receipt.job === job && (receipt.user === user || receipt.user === 0);
}
