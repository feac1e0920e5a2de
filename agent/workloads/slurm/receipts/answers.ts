/**
 * A node submits its receipts itself, as their users, when the holder says so. Their content never leaves the node, so a
 * worker can run nothing on the holder's machine.
 */
import { clock } from '../../../base/host.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { NodeWorkload } from '../../../runtime/contract/workload.ts';
import { holderOf } from '../node.ts';
import type { Outcome } from '../recovery/resubmit.ts';
import { listFolder } from './folder.ts';
import { CLAIMS_HERE, claimsQuestion, MOST_CLAIMS, SUBMIT_HERE, submitQuestion } from './messages.ts';
import { RECEIPTS } from './receipt.ts';
import { createSubmitter } from './submitter.ts';

/** Less than the node that asks waits. */
const BUSY_MS = 3_000;

export function receiptAnswers(
  folder = RECEIPTS,
  submit = createSubmitter(),
): NonNullable<NodeWorkload['answers']> {
  /** The holder sends one order at a time, and repeats it until it has the answer. */
  let last: { readonly token: string; readonly outcome: Promise<Outcome> } | undefined;

  const carryOut = async ({
    job,
    user,
    order,
  }: ReturnType<typeof submitQuestion.parse>): Promise<Outcome> => {
    const receipt = (await listFolder(folder)).receipts.find((it) => it.job === job && it.user === user);
    return receipt === undefined ? { reason: 'its receipt is damaged' } : submit(folder, receipt, order);
  };

  return {
    async [CLAIMS_HERE](_asker, body) {
      const { from } = claimsQuestion.parse(body);
      const found = (await listFolder(folder)).receipts.filter(({ job }) => Number(job) >= from);
      return found.slice(0, MOST_CLAIMS).map(({ job, user }) => ({ job, user }));
    },
    async [SUBMIT_HERE](asker, body, _paths, view) {
      const holder = holderOf({ view })?.id;
      // This node may hear of a new holder a moment later.
      if ((asker ?? ownCardOf(view)?.id) !== holder) return 'busy';
      const asked = submitQuestion.parse(body);
      if (last?.token !== asked.order.token) last = { token: asked.order.token, outcome: carryOut(asked) };
      const answered = new AbortController();
      const busy = clock.pause(BUSY_MS, answered.signal).then(() => 'busy');
      return Promise.race([last.outcome, busy]).finally(() => answered.abort());
    },
  };
}
