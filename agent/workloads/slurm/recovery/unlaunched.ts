/** Batch jobs that a node has cancelled before they began (given-up.ts) are submitted again. */
import { clock } from '../../../base/host.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { JobAges } from '../jobs-here.ts';
import { configFile, slurm, stateFolder } from '../programs.ts';
import type { Submission } from '../submission.ts';
import { readCopy, readPart } from './copies.ts';
import { redirectDependents } from './dependents.ts';
import { type Ended, isFinal } from './ended.ts';
import { GIVEN_UP, givenUp, KEPT_MINUTES } from './given-up.ts';
import { askForJobs } from './nodes.ts';
import { readLost, recordFor, recordLost } from './record.ts';
import { newOrder, submitAgain } from './resubmit.ts';
import { followEnded, jobFolder, readEnded } from './scripts.ts';

const KEPT_MS = KEPT_MINUTES * 60_000;
/** Questions to the nodes after a cancel: one may not answer at first. */
const TRIES = 3;
/** Of the end of a job, from the line of its node: the log has whole seconds, and slurmd tries for half a minute. */
const [EARLIEST_MS, LATEST_MS] = [-2_000, 35_000];
const WAITS = /^--(?:hold$|dependency=)/;

type Context = Pick<RoleContext, 'address' | 'ask' | 'paths'>;

/** Call it again and again; it costs one `stat` while no job ends. @throws AgentError `program.timeout` */
export type SubmitUnlaunched = (context: Context, signal: AbortSignal) => Promise<void>;

export function createSubmitUnlaunched(): SubmitUnlaunched {
  const newEnds = followEnded();
  let tries = 0;
  return async (context, signal) => {
    const wallMs = clock.wallClock().getTime();
    const isNews = ({ state, endedAt }: Ended) => state === 'CANCELLED' && wallMs - endedAt * 1_000 < KEPT_MS;
    if ((await newEnds(stateFolder(context))).some(isNews)) tries = TRIES;
    if (tries === 0) return;
    tries -= 1;
    const told = (await context.ask(GIVEN_UP)).flatMap((answer) => givenUp.safeParse(answer).data ?? []);
    if (told.length === 0) return;
    const { running, ended } = await askForJobs(context, { sinceMs: KEPT_MS });
    const recorded = new Set((await readLost(stateFolder(context))).map(({ was }) => was));
    for (const it of cancelledByNodes(told, await readEnded(stateFolder(context)), wallMs)) {
      if (!recorded.has(it.name))
        await submitOnce(it, running.has(it.job) || ended.has(it.job), context, signal);
    }
  };
}

/**
 * The ends that are the work of a node. Its user may have cancelled such a job before, or the node's cancel got lost. Pure.
 *
 * @param wallMs when the nodes were asked
 */
export function cancelledByNodes(told: JobAges, log: readonly Ended[], wallMs: number): readonly Ended[] {
  return [...new Map(told)].flatMap(([job, agoMs]) => {
    const [end, another] = log.filter((it) => it.job === job && isFinal(it));
    if (end?.state !== 'CANCELLED' || another !== undefined) return [];
    const afterMs = end.endedAt * 1_000 - (wallMs - agoMs);
    return afterMs >= EARLIEST_MS && afterMs <= LATEST_MS ? [end] : [];
  });
}

/** @param hasBegun on another node, where SLURM had sent it meanwhile: it is only listed */
async function submitOnce(
  { job, name: was, task }: Ended,
  hasBegun: boolean,
  context: Context,
  signal: AbortSignal,
): Promise<void> {
  const [state, config] = [stateFolder(context), configFile(context.paths)];
  // Then another look, or the next holder, does it.
  if (signal.aborted || (await slurm(['scontrol', 'ping'], { config, signal })) === undefined) return;
  const reason = 'a node cancelled it for a launch that was interrupted; check whether it ran';
  // First, so that a crash in between lists the job, and does not submit it twice.
  await recordLost(state, [{ was, at: clock.wallClock().toISOString(), reason }]);
  const copy = hasBegun ? undefined : await copyOf(state, Number(task?.array ?? job));
  if (copy === undefined) return;
  // SLURM had launched it, or this one task of it: it waits for nothing any more.
  const parts = copy.parts.map((part) => part.filter((option) => !WAITS.test(option)));
  const launched = { ...copy, parts, dependency: undefined, array: task && String(task.index) };
  const order = newOrder(context.address ?? '', { was, numbers: [], tasks: [], isCancelled: false });
  const outcome = await submitAgain(launched, order, signal);
  await recordLost(state, [recordFor({ job: was, user: copy.owner.user }, outcome)]);
  if (outcome.now !== undefined)
    await redirectDependents({ was, now: outcome.now }, state, (...argv) => slurm(argv, { config, signal }));
}

/** With its further parts, which have the next numbers. */
async function copyOf(state: string, job: number): Promise<Submission | undefined> {
  const folders = [jobFolder(state, job)];
  while ((await readPart(jobFolder(state, job + folders.length)))?.offset === folders.length)
    folders.push(jobFolder(state, job + folders.length));
  const copy = await readCopy(folders);
  return typeof copy === 'string' ? undefined : copy;
}
