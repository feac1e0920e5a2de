/** Batch jobs that a node has cancelled before they began (given-up.ts) are submitted again. */
import { clock } from '../../../base/host.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { JobAges } from '../jobs-here.ts';
import { configFile, slurm, stateFolder } from '../programs.ts';
import { type Ended, isFinal } from './ended.ts';
import { GIVEN_UP, givenUp, KEPT_MINUTES } from './given-up.ts';
import { askForJobs } from './nodes.ts';
import { readLost, recordLost } from './record.ts';
import { submitAgain } from './resubmit.ts';
import { followEnded, readEnded, scriptsIn } from './scripts.ts';

const KEPT_MS = KEPT_MINUTES * 60_000;
/** Questions to the nodes after a cancel: one may not answer at first. */
const TRIES = 3;
/** Of the end of a job, from the line of its node: the log has whole seconds, and slurmd tries for half a minute. */
const [EARLIEST_MS, LATEST_MS] = [-2_000, 35_000];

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
    const { running, ended } = await askForJobs(context, KEPT_MS);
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
  await recordLost(state, { was, at: clock.wallClock().toISOString(), reason });
  const folder = (await scriptsIn(state)).find((script) => script.job === (task?.array ?? job))?.folder;
  if (hasBegun || folder === undefined) return;
  const script = { job: was, folder, endedTasks: new Set<number>(), launched: { task: task?.index } };
  const lost = await submitAgain(script, new Map(), context.address ?? '', signal);
  if (lost !== undefined) await recordLost(state, lost);
  if (lost?.now !== undefined) await handOver(was, lost.now, { config, signal });
}

/** Jobs that waited for the success of the one wait for the other. */
async function handOver(was: string, now: string, how: Parameters<typeof slurm>[1]): Promise<void> {
  const shown = await slurm(['squeue', '--all', '--noheader', '--format=%i|%Q|%E'], how);
  // `(failed)`, or `(unfulfilled)` while the cancelled one is completing.
  const former = `afterok:${was}(`;
  for (const line of (shown ?? '').split('\n').filter((it) => it.includes(former))) {
    const [name = '', priority, dependency = ''] = line.split('|');
    const wanted = dependency.replace(former, `afterok:${now}(`).replaceAll(/\(\w+\)/g, '');
    await slurm(['scontrol', 'update', `jobid=${name}`, `dependency=${wanted}`], how);
    // In a partition that is down `DependencyNeverSatisfied` outlasts its dependency, until a hold; see
    // test/upstream/slurm-new-dependency-ignored.sh. Priority 0 is somebody else's hold.
    if (priority !== '0') for (const verb of ['hold', 'release']) await slurm(['scontrol', verb, name], how);
  }
}
