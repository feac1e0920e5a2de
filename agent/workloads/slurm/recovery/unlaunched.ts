/**
 * Batch jobs whose launch was on its way when the former controller ended. slurmd starts a job only after it has confirmed
 * the launch; when nobody listens, it asks the next controller to requeue the job, and cancels it if that is refused, as it
 * is without `--requeue` (24.11: `_rpc_batch_job` and `_launch_job_fail` in req.c). Such a job never began.
 */
import { clock } from '../../../host.ts';
import { slurm } from '../commands.ts';
import { type Ended, isFinal } from './ended.ts';
import { controllerSaid } from './journal.ts';
import { readLost, recordLost } from './record.ts';
import { submitAgain } from './resubmit.ts';
import { readEnded, scriptsIn } from './scripts.ts';

const REFUSED =
  /^(?:\w+: )?_slurm_rpc_requeue: Requeue of JobId=(\d+) returned an error: Requested operation is presently disabled/;
const CANCELLED = /^(?:\w+: )?_slurm_rpc_kill_job: REQUEST_KILL_JOB JobId=(\d+) uid (\d+)$/;

/**
 * The jobs that root has cancelled after their requeue was refused, and that nobody had cancelled before. Pure.
 *
 * @param said lines of this controller's log
 * @returns numbers
 */
export function cancelledByNodes(said: readonly string[]): ReadonlySet<string> {
  const [refused, cancelled, found] = [new Set<string>(), new Set<string>(), new Set<string>()];
  for (const line of said) {
    const [, asked] = REFUSED.exec(line) ?? [];
    if (asked !== undefined) refused.add(asked);
    const [, job, user] = CANCELLED.exec(line) ?? [];
    if (job === undefined || cancelled.has(job)) continue;
    cancelled.add(job);
    if (refused.has(job) && user === '0') found.add(job);
  }
  return found;
}

/** Those of them that had not ended under the former controller already. Pure. */
export function neverBegun(cancelled: ReadonlySet<string>, log: readonly Ended[]): readonly Ended[] {
  const ends = Map.groupBy(
    log.filter((it) => cancelled.has(it.job) && isFinal(it)),
    ({ job }) => job,
  );
  return [...ends.values()].flatMap((all) => (all.length === 1 && all[0]?.state === 'CANCELLED' ? all : []));
}

export interface Controller {
  /** As it was restored; slurmctld works in it by now. */
  readonly stateFolder: string;
  /** slurm.conf */
  readonly config: string;
  /** ms since the epoch: before this slurmctld started. */
  readonly sinceMs: number;
}

/** Submit them again, each at most once. Jobs that wait for the success of one then wait for the new one. */
export async function submitUnlaunched(
  { stateFolder, config, sinceMs }: Controller,
  signal: AbortSignal,
): Promise<void> {
  const cancelled = cancelledByNodes(await controllerSaid(sinceMs));
  if (cancelled.size === 0) return;
  const recorded = new Set((await readLost(stateFolder)).map(({ was }) => was));
  // slurmctld keeps a script for five minutes after the end of its job.
  const scripts = await scriptsIn(stateFolder);
  for (const { job, name: was, task } of neverBegun(cancelled, await readEnded(stateFolder))) {
    if (recorded.has(was)) continue;
    const at = clock.wallClock().toISOString();
    await recordLost(stateFolder, { was, at, reason: 'its launch was interrupted: submit it again' });
    const folder = scripts.find((script) => script.job === (task?.array ?? job))?.folder;
    if (folder === undefined) continue;
    const script = { job: was, folder, endedTasks: new Set<number>(), onlyTask: task?.index };
    const lost = await submitAgain(script, new Map(), config, signal);
    if (lost === undefined) continue;
    await recordLost(stateFolder, lost);
    if (lost.now !== undefined) await handOver(was, lost.now, { config, signal });
  }
}

async function handOver(was: string, now: string, how: Parameters<typeof slurm>[1]): Promise<void> {
  const shown = await slurm(['squeue', '--all', '--noheader', '--format=%i|%Q|%E'], how);
  const failed = `afterok:${was}(failed)`;
  for (const line of (shown ?? '').split('\n').filter((it) => it.includes(failed))) {
    const [name = '', priority, dependency = ''] = line.split('|');
    const wanted = dependency.replace(failed, `afterok:${now}`).replaceAll(/\(\w+\)/g, '');
    await slurm(['scontrol', 'update', `jobid=${name}`, `dependency=${wanted}`], how);
    // `DependencyNeverSatisfied` outlasts its dependency, and ends with a hold. Priority 0 is somebody else's hold.
    if (priority !== '0') for (const verb of ['hold', 'release']) await slurm(['scontrol', verb, name], how);
  }
}
