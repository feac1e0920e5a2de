import { expected } from '../../../base/errors.ts';
import { clock } from '../../../base/host.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { awaitsHomes } from '../../backup/progress.ts';
import type { Ask } from '../departed.ts';
import { saidBy } from '../journal.ts';
import { configFile, slurm, stateFolder } from '../programs.ts';
import { askForReceipts } from '../receipts/remote.ts';
import type { Configuration } from '../settings/configuration.ts';
import { cancelledMeanwhile } from './cancels.ts';
import { copiesOf } from './copies.ts';
import { recordGap } from './gaps.ts';
import { openGate } from './gate.ts';
import { submitUnderNewNumbers } from './new-numbers.ts';
import { type Asking, askForAllJobs, type OnNodes } from './nodes.ts';
import { awaitReports, openPartitions } from './opening.ts';
import type { Strays } from './orphan-jobs.ts';
import { submitUnderOwnNumbers, waysToSubmit } from './own-numbers.ts';
import { type End, planRepair, QUEUE_FORMAT, type Queued, queuedIn, STATE_AGE_S, STRAY } from './plan.ts';
import { recordLost } from './record.ts';
import { startSoon } from './requeue.ts';
import { ANSWER_MS, insisting, isUp, noAnswer } from './retry.ts';
import { type Crash, forgetScripts, readEnded, scriptsAside } from './scripts.ts';
import { endAs } from './stand-in.ts';
import { fetchLeft, type Unasked } from './uncommitted-jobs.ts';
import type { SubmitUnlaunched } from './unlaunched.ts';
import { registerUnsavedNodes } from './unsaved-nodes.ts';
import { requeueUnsent } from './unsent.ts';

/** The agent hears of a changed file within this time. */
const HEARD_MS = 50;
/** The lost jobs are back by then. */
const RECOVERY_MINUTES = 3;

interface Recovery {
  readonly context: RoleContext;
  /** What the queue began with. */
  readonly crash: Crash;
  /** The crashed controller has given no number from this one on. */
  readonly firstJob: number;
  readonly configuration: Pick<Configuration, 'write'>;
  readonly strays: Pick<Strays, 'add'>;
  readonly submitUnlaunched: SubmitUnlaunched;
}

/** What the steps of a recovery share. */
interface Step extends Recovery {
  readonly asking: Asking;
  /** See `insisting`. */
  readonly ask: Ask;
  readonly onNodes: OnNodes;
  readonly signal: AbortSignal;
}

/**
 * After the loss of a controller with its machine: put lost jobs back into the queue, keep those that have run from running
 * again, and open the partitions once the nodes have reported their jobs. A later holder may repeat each step.
 *
 * @returns the nodes that may bring further jobs when they return
 * @throws AgentError `program.failed` when slurmctld fails meanwhile: nothing is lost by trying again
 */
export async function recover(recovery: Recovery, signal: AbortSignal): Promise<Unasked | undefined> {
  const { context, crash } = recovery;
  const config = configFile(context.paths);
  const ask: Ask = (...argv) => slurm(argv, { config, signal });
  const asking = { ...context, recovery: signal };
  const ageMs = Math.max(0, clock.wallClock().getTime() - Date.parse(crash.takenAt)) || 0;
  // At once: this controller hears of all exits from here on.
  const asked = askForAllJobs(asking, { sinceMs: ageMs + STATE_AGE_S * 1_000 });
  const report = async () => {
    // What follows copes with one that does not answer in time.
    await until(() => isUp(ask), ANSWER_MS, signal);
    // Nodes that start as well wait for a report.
    await context.report({ summary: 'recovering the queue after a crash' });
  };
  const { lastJob } = crash;
  const fetched = lastJob === undefined ? undefined : fetchLeft(asking, stateFolder(context), lastJob);
  const [onNodes, unasked] = await Promise.all([asked, fetched, report()]);
  const step = { ...recovery, asking, ask: insisting(ask, signal), onNodes, signal };
  await restoreJobs(step);
  await repairQueue(step);
  await requeueUnsent(context, signal).catch((error) => expected(error, 'program.'));
  await awaitReports(context.view, ask, signal);
  // If it fails here, the next look does it.
  await recovery.submitUnlaunched(context, signal).catch((error) => expected(error, 'program.'));
  if (awaitsHomes(context.view.get('registry'))) return unasked;
  if (!(await until(() => openPartitions(ask), ANSWER_MS, signal))) throw noAnswer();
  return unasked;
}

/** Submit the jobs that the saved state lacks, skip the other numbers that may be in use, and accept new jobs. */
async function restoreJobs(step: Step): Promise<void> {
  const { context, crash, firstJob, ask, signal } = step;
  const state = stateFolder(context);
  const { from = firstJob, takenAt } = crash;
  const queued = new Set((await readQueue(ask)).flatMap(({ job, array }) => [job, array]));
  const ended = await readEnded(state);
  const logged = new Set(ended.map(({ job }) => job));
  const refused = new Set(ended.filter(({ isRefused }) => isRefused).map(({ job }) => job));
  const isLost = ({ job }: { job: string }) =>
    !queued.has(job) && (Number(job) < from ? !logged.has(job) : Number(job) < firstJob);
  const scripts = (await scriptsAside(state)).filter((it) => isLost(it) && !refused.has(it.job));
  const { copies, damaged } = await copiesOf(scripts, signal);
  const receipts = (await askForReceipts(step.asking, step.onNodes.keepReceipts, from)).filter(isLost);
  const ways = waysToSubmit(copies, receipts);
  if (ways.length > 0) await registerUnsavedNodes(context, step.onNodes.keepReceipts, ask, signal);
  const records = await submitUnderOwnNumbers(ways, context, ask);
  await step.configuration.write(context, { closed: true, firstJob });
  // It saves the queue, and has every node report.
  if ((await ask('scontrol', 'reconfigure')) === undefined) throw noAnswer();
  const queue = (await readQueue(ask)).filter(({ array }) => Number(array) >= from);
  const restored = new Map(queue.map(({ array, user }) => [array, { job: array, user }]));
  const at = clock.wallClock().toISOString();
  const told = new Set([
    ...restored.keys(),
    ...queue.map(({ job }) => job),
    ...records.map(({ was }) => was),
  ]);
  const unsaved = damaged.filter(({ was }) => !told.has(was)).map((it) => ({ ...it, at }));
  // The record of a submission may have outlived it: in a copy some files are newer than others.
  await recordLost(
    state,
    [...unsaved, ...records],
    ({ now }) => Number(now) >= from && !restored.has(now ?? ''),
  );
  const gap = { from, to: firstJob, takenAt, at, restored: [...restored.values()] };
  await recordGap(state, gap);
  // Otherwise the next holder could give the numbers of new jobs a second time.
  await untilCommitted(context, signal);
  await openGate(context.paths);
  // The nodes offer the other receipts by themselves.
  const others = copies.filter(({ job }) => !told.has(job));
  if (others.length > 0) await submitUnderNewNumbers(others, gap, context, signal);
  await forgetScripts(state, { takenAt });
}

/** Keep jobs that have run since the state was saved from running again. */
async function repairQueue({ context, crash, strays, onNodes, ask, signal }: Step): Promise<void> {
  const state = stateFolder(context);
  const takenAt = Date.parse(crash.takenAt) / 1_000 || 0;
  const queue = await readQueue(ask);
  const said = await saidBy('role-slurm-controller', RECOVERY_MINUTES);
  const cancelled = cancelledMeanwhile(queue, said).filter(({ array }) => Number(array) >= (crash.from ?? 0));
  for (const { name } of cancelled) await ask('scancel', '--quiet', name);
  const left = queue.filter((job) => !cancelled.includes(job));
  const repair = planRepair(left, await readEnded(state), onNodes, takenAt);
  const end = (job: Queued, how: End) => endAs(job, how, state, ask);
  const release = async ({ name }: Queued) => {
    await ask('scontrol', 'release', name);
    await ask('scontrol', 'update', `jobid=${name}`, 'admincomment=');
  };
  for (const [job, how] of repair.ended) await end(job, how);
  for (const job of repair.released) await release(job);
  for (const [job, number] of repair.strays) {
    await ask('scontrol', 'update', `jobid=${job.name}`, `admincomment=${STRAY}`);
    await ask('scontrol', 'hold', job.name);
    strays.add({ job: number, done: (how) => end(job, how), again: () => release(job) });
  }
  const requeued = repair.ended.filter(([{ state }, { exit }]) => state !== 'PENDING' && exit !== undefined);
  const names = requeued.map(([{ name }]) => name);
  await startSoon(names, ask, clock, signal);
}

async function readQueue(ask: Ask): Promise<readonly Queued[]> {
  const shown = await ask(
    'squeue',
    '--all',
    '--array',
    '--states=all',
    '--noheader',
    `--Format=${QUEUE_FORMAT}`,
  );
  // Without the queue, all of its jobs would look lost.
  if (shown === undefined) throw noAnswer();
  return queuedIn(shown);
}

/** Until other nodes have the state as it is now. @throws the reason of the signal */
async function untilCommitted(context: RoleContext, signal: AbortSignal): Promise<void> {
  const sinceMs = clock.monotonicMs() + HEARD_MS;
  const isCommitted = async () => context.lagMs() < clock.monotonicMs() - sinceMs;
  await until(isCommitted, Number.POSITIVE_INFINITY, signal, HEARD_MS);
  signal.throwIfAborted();
}
