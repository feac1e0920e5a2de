/** Lost jobs whose numbers the controller has passed: most often their node was away during the recovery. */
import { clock } from '../../../base/host.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { Ask } from '../departed.ts';
import { configFile, slurm, stateFolder } from '../programs.ts';
import { submittedAgain } from './copies.ts';
import { redirectDependents } from './dependents.ts';
import type { Gap } from './gaps.ts';
import { askForAllJobs } from './nodes.ts';
import { pastOf, STATE_AGE_S } from './plan.ts';
import { readLost, recordFor, recordLost, recordOf } from './record.ts';
import { type Lost, newOrder } from './resubmit.ts';
import { isUp } from './retry.ts';
import { readEnded } from './scripts.ts';

/** SLURM has ended by then what ran without its knowledge. */
const ORPHANS_MS = 120_000;
/** As many as fit into an order. */
const MOST_NUMBERS = 1_000;

/**
 * Submit what has not run of each, once. A job that still runs, or whose node does not answer, is left for the next call.
 *
 * @throws AgentError `program.timeout`
 */
export async function submitUnderNewNumbers(
  lost: readonly Lost[],
  { takenAt, at }: Pick<Gap, 'takenAt' | 'at'>,
  context: Pick<RoleContext, 'address' | 'ask' | 'paths' | 'view'>,
  signal: AbortSignal,
): Promise<void> {
  const state = stateFolder(context);
  const ask: Ask = (...argv) => slurm(argv, { config: configFile(context.paths), signal });
  const agoMs = (time: string) => Math.max(0, clock.wallClock().getTime() - Date.parse(time)) || 0;
  const onNodes = await askForAllJobs(context, {
    sinceMs: agoMs(takenAt) + STATE_AGE_S * 1_000,
    untilMs: Math.max(0, agoMs(at) - ORPHANS_MS),
  });
  const log = [...(await readEnded(state)), ...onNodes.logged];
  const sorted = lost.toSorted((a, b) => Number(a.job) - Number(b.job));
  const again = await submittedAgain(state, Number(sorted[0]?.job));
  /** Their later jobs may wait for the one that is left. */
  const delayed = new Set<number>();
  for (const it of sorted) {
    const records = await readLost(state);
    if (signal.aborted || delayed.has(it.user) || recordOf(records, it) !== undefined) continue;
    const own = records.filter(({ user, was, now = was }) => user === it.user && now !== was);
    const numbers = own.slice(-MOST_NUMBERS).map(({ was, now = was }): [string, string] => [was, now]);
    const before = again.find(({ was, user }) => was === it.job && user === it.user);
    const past = pastOf(it, log, onNodes);
    const order = past && newOrder(context.address ?? '', { was: it.job, numbers, ...past });
    const outcome = before ?? (order && (await it.submit(order)));
    // A slurmctld that has failed meanwhile has refused nothing.
    if (outcome === undefined || (outcome.now === undefined && !(await isUp(ask)))) {
      delayed.add(it.user);
      continue;
    }
    await recordLost(state, [recordFor(it, outcome)]);
    if (outcome.now !== undefined)
      await redirectDependents({ was: it.job, now: outcome.now, owner: it.user }, state, ask);
  }
}
