import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { stateFolder } from '../programs.ts';
import type { Configuration } from '../settings/configuration.ts';
import { readGaps } from './gaps.ts';
import { closeGate, openGate } from './gate.ts';
import { savedNextJob } from './saved-number.ts';
import { type Crash, isLeftToRecover, lastJobIn, putScriptsAside } from './scripts.ts';

/** More than the numbers that can be given between two looks, and array tasks take theirs when they start. */
const NUMBERS_AHEAD = 10_000;

/**
 * Before slurmctld starts. After a crash it is to answer at once, but to accept and start nothing until the recovery says so.
 *
 * @param closed whether the partitions stay down in any case
 * @returns a number that no job has had, and what there is to recover from
 */
export async function beginWith(
  context: RoleContext,
  configuration: Pick<Configuration, 'write'>,
  closed: boolean,
  signal: AbortSignal,
): Promise<{ readonly nextJob: number; readonly crash: Crash | undefined }> {
  const state = stateFolder(context);
  const { kind, facts, reason, takenAt = '' } = context.restored;
  const last = Math.max(Number(facts.nextJob ?? 1) - 1, await lastJobIn(state));
  // A recovery that was interrupted is not over, even if its holder then stopped in order.
  if (kind !== 'crash' && !(await isLeftToRecover(state))) {
    await configuration.write(context, { closed, firstJob: undefined }, signal);
    await openGate(context.paths);
    return { nextJob: last + 1, crash: undefined };
  }
  // slurmctld may not have saved since the last recovery skipped its numbers.
  const firstJob = (await readGaps(state)).at(-1)?.to;
  const from = Math.max(await savedNextJob(state), firstJob ?? 1);
  const [crash] = await Promise.all([
    putScriptsAside(state, { takenAt, from, lastJob: reason === undefined ? last : undefined }),
    configuration.write(context, { closed: true, isFrozen: true, firstJob }, signal),
  ]);
  await closeGate(context.paths);
  return { nextJob: Math.max(last, from) + NUMBERS_AHEAD, crash };
}
