import { expected } from '../../../base/errors.ts';
import { clock } from '../../../base/host.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { awaitsHomes } from '../../backup/progress.ts';
import type { Ask } from '../departed.ts';
import { configFile, slurm, stateFolder as stateFolderOf } from '../programs.ts';
import type { Ended } from './ended.ts';
import { askForAllJobs } from './nodes.ts';
import { awaitReports, openPartitions } from './opening.ts';
import type { Strays } from './orphan-jobs.ts';
import {
  dealtWith,
  type LostScript,
  planRepair,
  QUEUE_FORMAT,
  type Queued,
  queuedIn,
  STATE_AGE_S,
} from './plan.ts';
import { readLost, recordLost } from './record.ts';
import { submitAgain, submittedAgain } from './resubmit.ts';
import { ANSWER_MS, insisting, isUp, noAnswer } from './retry.ts';
import { type Crash, forgetScripts, readEnded, scriptsAside } from './scripts.ts';
import { fetchLeft, type Unasked } from './uncommitted-jobs.ts';
import type { SubmitUnlaunched } from './unlaunched.ts';
import { requeueUnsent } from './unsent.ts';

interface Recovery {
  readonly context: RoleContext;
  /** What the queue began with. */
  readonly crash: Crash;
  readonly strays: Pick<Strays, 'add'>;
  readonly submitUnlaunched: SubmitUnlaunched;
}

/**
 * After the loss of a controller with its machine: end jobs that have exited, resubmit lost ones, and open the
 * partitions once the nodes have reported their jobs. A later holder may repeat each step.
 *
 * @returns the nodes that may bring further jobs when they return
 * @throws AgentError `program.failed` when slurmctld fails meanwhile: nothing is lost by trying again
 */
export async function recover(
  { context, crash, strays, submitUnlaunched }: Recovery,
  signal: AbortSignal,
): Promise<Unasked | undefined> {
  const [config, stateFolder] = [configFile(context.paths), stateFolderOf(context)];
  const ask = (...argv: [string, ...string[]]) => slurm(argv, { config, signal });
  const insist = insisting(ask, signal);
  const asking = { ...context, recovery: signal };
  // At once: this controller hears of all exits from here on.
  const takenMs = Date.parse(crash.takenAt) || 0;
  const ageMs = takenMs === 0 ? 0 : clock.wallClock().getTime() - takenMs;
  const onNodes = await askForAllJobs(asking, Math.max(0, ageMs) + STATE_AGE_S * 1_000);
  // What follows copes with one that does not answer in time.
  await until(() => isUp(ask), ANSWER_MS, signal);
  // Nodes that start as well wait for a report.
  await context.report({ summary: 'recovering the queue after a crash' });
  const shown = await ask('squeue', '--all', '--noheader', `--format=${QUEUE_FORMAT}`);
  // Without the queue, all of its jobs would look lost.
  if (shown === undefined) throw noAnswer();
  const queue = queuedIn(shown);
  const { lastJob } = crash;
  const unasked = lastJob === undefined ? undefined : await fetchLeft(asking, stateFolder, lastJob);
  const before = await readLost(stateFolder);
  const scripts = await scriptsAside(stateFolder);
  const log = await readEnded(stateFolder);
  const done = dealtWith(before, queue, scripts, log, onNodes);
  const left = scripts.filter(({ job }) => !done.has(job));
  const repair = planRepair(queue, left, log, onNodes, takenMs / 1_000);
  for (const job of repair.ended) await end(job, queue, insist);
  /** Those that run somewhere, until they have ended. */
  const open = new Set([
    ...repair.strays.held.map(({ name }) => name),
    ...repair.strays.lost.map(({ job }) => job),
  ]);
  const close = async (job: string): Promise<void> => {
    open.delete(job);
    await forgetScripts(stateFolder, [...open]);
  };
  for (const { name } of repair.strays.held) {
    await insist('scontrol', 'hold', name);
    await ask('scontrol', 'update', `jobid=${name}`, 'comment=runs since before the controller moved');
    strays.add({
      job: name,
      done: () => end({ job: name, name, state: 'ENDED', endedAt: 0 }, queue, insist).then(() => close(name)),
      again: () => insist('scontrol', 'release', name).then(() => close(name)),
    });
  }
  // Now: when the nodes report, SLURM gives these jobs up.
  await requeueUnsent(context, signal).catch((error) => expected(error, 'program.'));
  const numbers = new Map(before.flatMap(({ was, now }) => (now === undefined ? [] : [[was, now]])));
  const submit = async (script: LostScript): Promise<void> => {
    const lost = await submitAgain(script, numbers, context.address ?? '', signal);
    if (lost === undefined) return;
    // One that has failed meanwhile refuses nothing: its next start continues here.
    if (lost.now === undefined && !(await isUp(ask))) throw noAnswer();
    if (lost.now !== undefined) numbers.set(script.job, lost.now);
    await recordLost(stateFolder, lost);
  };
  const again = await submittedAgain(stateFolder, repair.lost);
  for (const script of repair.lost) if (!again.has(script.job)) await submit(script);
  for (const script of repair.strays.lost) {
    const done = () => close(script.job);
    strays.add({ job: script.job, done, again: () => submit(script).then(done) });
  }
  await forgetScripts(stateFolder, [...open]);
  await awaitReports(context.view, ask, signal);
  // If it fails here, the next look does it.
  await submitUnlaunched(context, signal).catch((error) => expected(error, 'program.'));
  if (awaitsHomes(context.view.get('registry'))) return unasked;
  if (!(await until(() => openPartitions(ask), ANSWER_MS, signal))) throw noAnswer();
  return unasked;
}

/** The queue would run it again, or keep its processors for a job that is gone. Those that waited for it go on. */
async function end(job: Ended, queue: readonly Queued[], ask: Ask): Promise<void> {
  const met = new RegExp(
    `\\b(${job.state === 'COMPLETED' ? 'afterok|' : 'afternotok|'}afterany|after):${job.name}(\\(\\w+\\))?`,
  );
  for (const { name, dependency } of queue.filter((it) => met.test(it.dependency))) {
    const left = dependency
      .split(',')
      .filter((part) => !met.test(part))
      .join(',')
      .replaceAll(/\(\w+\)/g, '');
    await ask('scontrol', 'update', `jobid=${name}`, `dependency=${left}`);
  }
  await ask(
    'scontrol',
    'update',
    `jobid=${job.name}`,
    `comment=ended before the controller moved: ${job.state}`,
  );
  await ask('scancel', '--quiet', job.name);
}
