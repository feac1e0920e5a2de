/** The agent's side of `cli/submit-receipts.ts`, which opens a receipt and runs sbatch as the receipt's owner. */
import * as path from 'node:path';
import { expected } from '../../../base/errors.ts';
import { clock, createDialogue, processes } from '../../../base/host.ts';
import { jsonIn } from '../../../base/records/records.ts';
import { createTurns } from '../../../cluster/engine/serial-queue.ts';
import { type Order, type Outcome, outcomeSchema, SBATCH_MS } from '../recovery/resubmit.ts';
import { unitFor } from '../recovery/run-as-user.ts';
import type { Receipt } from './folder.ts';

/** A process takes longer to start than sbatch runs, and most lost jobs are one user's: it gets orders for this long. */
const USED_MS = 20_000;
const FAILED = { reason: 'its receipt could not be submitted as its user' };

type Submitter = (folder: string, receipt: Receipt, order: Order) => Promise<Outcome>;

/** @param commandFor the words that start the process for an owner */
export function createSubmitter(commandFor = asOwner): Submitter {
  const turns = createTurns();
  const open = new Map<string, ReturnType<typeof createDialogue>>();

  const dialogueFor = (receipt: Receipt) =>
    open.getOrInsertComputed(`${receipt.user}:${receipt.group}`, (owner) => {
      const dialogue = createDialogue(commandFor(receipt));
      const end = async () => open.delete(owner) && dialogue.end();
      clock.afterIfRunning(USED_MS, () => void turns.exclusive(end));
      return dialogue;
    });

  return (folder, receipt, order) =>
    turns.exclusive(async () => {
      const [answer = ''] =
        (await dialogueFor(receipt)
          .ask(JSON.stringify({ file: path.join(folder, receipt.name), order }), SBATCH_MS)
          .catch((error) => expected(error, 'program.'))) ?? [];
      return outcomeSchema.safeParse(jsonIn(answer)).data ?? FAILED;
    });
}

function asOwner({ user, group }: Receipt): [string, ...string[]] {
  const limitSeconds = (USED_MS + SBATCH_MS) / 1_000;
  return [...unitFor({ user, group, limitSeconds }), ...processes.selfArgv(), 'slurm', 'submit-receipts'];
}
