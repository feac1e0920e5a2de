/**
 * Puts lost jobs back under their own numbers, so that dependencies, output files and whoever polls them need no change.
 * slurmctld counts on from its saved state, and skips a number whose folder exists (`get_next_job_id` in job_mgr.c). So with
 * all other submissions held off, and a file in the place of each unused number, the next job gets the wanted one.
 */
import * as path from 'node:path';
import { clock, files } from '../../../base/host.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { Ask } from '../departed.ts';
import { stateFolder } from '../programs.ts';
import { isReceiptOf } from '../receipts/messages.ts';
import { closeGate } from './gate.ts';
import { type LostJob, recordFor } from './record.ts';
import { type Lost, newOrder } from './resubmit.ts';
import { noAnswer } from './retry.ts';
import { jobFolder, placeholdersIn } from './scripts.ts';

/** sbatch retries for two minutes, and a user can stall the sbatch of their own job. Later jobs get new numbers. */
const LIMIT_MS = 60_000;

/**
 * For each number the ways to submit its job, the best first: a receipt has all options, the copy only the common ones. The
 * copy tells whose the number is. Without it, a number that several users claim is root's or nobody's. Pure.
 *
 * @returns in the order of the numbers
 */
export function waysToSubmit(
  copies: readonly Lost[],
  receipts: readonly Lost[],
): readonly (readonly Lost[])[] {
  const copyOf = new Map(copies.map((copy) => [copy.job, copy]));
  const receiptsOf = Map.groupBy(receipts, ({ job }) => job);
  const numbers = [...new Set([...copyOf.keys(), ...receiptsOf.keys()])].sort(
    (a, b) => Number(a) - Number(b),
  );
  return numbers
    .map((job) => {
      const [copy, claimed = []] = [copyOf.get(job), receiptsOf.get(job)];
      const isAgreed = claimed.every(({ user }) => user === claimed[0]?.user);
      const receipt = claimed.find((it) => (copy ? isReceiptOf(it, copy) : isAgreed || it.user === 0));
      return [receipt, copy].filter((way) => way !== undefined);
    })
    .filter((ways) => ways.length > 0);
}

/**
 * Call it while the gate is closed and slurmctld schedules nothing: an array's task would take a number.
 *
 * @param lost see {@link waysToSubmit}
 * @returns what to record; nothing for a job whose number is gone, or whose node does not answer
 * @throws AgentError `program.failed` when slurmctld does not answer
 */
export async function submitUnderOwnNumbers(
  lost: readonly (readonly Lost[])[],
  context: Pick<RoleContext, 'address' | 'paths'>,
  ask: Ask,
): Promise<readonly LostJob[]> {
  const state = stateFolder(context);
  const endMs = clock.monotonicMs() + LIMIT_MS;
  const nextJob = async (): Promise<number> => {
    const [, next] = /^NEXT_JOB_ID\s*=\s*(\d+)/m.exec((await ask('scontrol', 'show', 'config')) ?? '') ?? [];
    if (next === undefined) throw noAnswer();
    return Number(next);
  };
  const submit = async (way: Lost, next: number) => {
    const unused = Array.from({ length: Number(way.job) - next }, (_, at) => jobFolder(state, next + at));
    const order = newOrder(context.address ?? '');
    // slurmctld must be able to write there. The folder above is its alone.
    for (const folder of new Set(unused.map((it) => path.dirname(it))))
      if ((await files.look(folder)) === undefined) await files.makeFolder(folder, 0o777);
    for (const file of unused) await files.touch(file);
    await closeGate(context.paths, order.token);
    const outcome = await way.submit(order);
    await closeGate(context.paths);
    for (const file of unused) await files.remove(file);
    return outcome;
  };

  for (const file of await placeholdersIn(state)) await files.remove(file);
  const records = new Map<string, LostJob>();
  for (const way of lost.flat()) {
    if (clock.monotonicMs() > endMs) break;
    if (records.get(way.job)?.now !== undefined) continue;
    const next = await nextJob();
    const outcome = next > Number(way.job) ? undefined : await submit(way, next);
    if (outcome !== undefined) records.set(way.job, recordFor(way, outcome));
  }
  // A slurmctld that has failed meanwhile has refused nothing: its next start continues here.
  if (records.size > 0) await nextJob();
  return [...records.values()];
}
