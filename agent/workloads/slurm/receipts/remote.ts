/** The receipts of all nodes, as the holder uses them. */
import { clock } from '../../../base/host.ts';
import { type Asking, askPatiently } from '../recovery/nodes.ts';
import { type Lost, outcomeSchema, SBATCH_MS } from '../recovery/resubmit.ts';
import { CLAIMS_HERE, type Claim, claims, SUBMIT_HERE } from './messages.ts';

const AGAIN_MS = 100;

/** @param nodes ids of nodes that keep receipts @returns those from a number on */
export async function askForReceipts(
  context: Asking,
  nodes: readonly string[],
  from: number,
): Promise<readonly Lost[]> {
  const asked = nodes.map(async (id) => {
    const found = claims.safeParse(await askPatiently(context, id, CLAIMS_HERE, { from })).data ?? [];
    return found.map((claim) => receiptOn(context, id, claim));
  });
  return (await Promise.all(asked)).flat();
}

export function receiptOn(context: Asking, node: string, claim: Claim): Lost {
  return {
    ...claim,
    async submit(order) {
      const endMs = clock.monotonicMs() + SBATCH_MS;
      while (clock.monotonicMs() < endMs) {
        const answer = await askPatiently(context, node, SUBMIT_HERE, { ...claim, order });
        if (answer !== 'busy') return outcomeSchema.safeParse(answer).data;
        await clock.pause(AGAIN_MS, context.recovery);
        context.recovery?.throwIfAborted();
      }
      return undefined;
    },
  };
}
