/** Started by the agent as the owner of receipts, so that root reads none: see `receipts/submitter.ts`. */
import * as z from 'zod';
import { expected } from '../../../base/errors.ts';
import { createSplitter } from '../../../base/host/line-splitter.ts';
import { files, processes, standardInput } from '../../../base/host.ts';
import type { Context } from '../../../interface/cli/context.ts';
import { RECEIPT_BYTES, submissionInReceipt } from '../receipts/receipt.ts';
import { type Outcome, orderSchema, submitAgain } from '../recovery/resubmit.ts';
import { asSelf } from '../recovery/run-as-user.ts';

const LONGEST_LINE = 1024 * 1024;
const question = z.object({ file: z.string(), order: orderSchema });

/** Answers each line of the standard input with an outcome, and a line with a full stop. */
export async function submitReceipts({ print }: Pick<Context, 'print'>): Promise<void> {
  const splitter = createSplitter(LONGEST_LINE);
  for await (const chunk of standardInput()) {
    for (const line of splitter.push(chunk)) {
      const outcome = await submitReceipt(question.parse(JSON.parse(line)));
      print('stdout', `${JSON.stringify(outcome)}\n.\n`);
    }
  }
}

async function submitReceipt({ file, order }: z.infer<typeof question>): Promise<Outcome> {
  const found = await files.readLimited(file, RECEIPT_BYTES).catch((error) => expected(error, 'file.'));
  // By the open file: the name may be another user's since it was listed.
  const isOwn = found !== undefined && found.uid === processes.self().uid;
  const submission = isOwn && submissionInReceipt(found.bytes, { user: found.uid, group: found.gid });
  return submission
    ? submitAgain(submission, order, undefined, asSelf)
    : { reason: 'its receipt is damaged' };
}
