import { type Ended, isFinal } from './ended.ts';
import type { OnNodes } from './nodes.ts';
import type { LostJob } from './record.ts';
import type { Script } from './scripts.ts';

/** A job, or the tasks of an array that have not begun, as the restored controller has it. */
export interface Queued {
  /** As scancel takes it: `17`, `15_2`, `15_[3-9]`. */
  readonly name: string;
  /** Of the array, where it is one. */
  readonly array: string;
  /** `PENDING`, `RUNNING`, ... */
  readonly state: string;
  /** `afterok:17(unfulfilled),afterany:18(unfulfilled)`; empty without. */
  readonly dependency: string;
}

/** `squeue --format` for {@link queuedIn}. */
export const QUEUE_FORMAT = '%i|%F|%T|%E';

/** Pure. */
export function queuedIn(shown: string): readonly Queued[] {
  return shown.split('\n').flatMap((line) => {
    const [name = '', array = '', state = '', dependency = ''] = line.split('|');
    return name === '' ? [] : [{ name, array, state, dependency: dependency === '(null)' ? '' : dependency }];
  });
}

/**
 * The jobs that an interrupted recovery has dealt with. Its record may have outlived the submission that it names: the next
 * holder has a copy in which some files are newer than others. Pure.
 *
 * @returns their old numbers
 */
export function dealtWith(
  records: readonly LostJob[],
  queue: readonly Queued[],
  scripts: readonly Script[],
  log: readonly Ended[],
  onNodes: OnNodes,
): ReadonlySet<string> {
  const traces = new Set([
    ...queue.flatMap(({ name, array }) => [name, array]),
    ...scripts.map(({ job }) => job),
    ...log.flatMap(({ job, task }) => [job, task?.array ?? job]),
    ...[...onNodes.running, ...onNodes.ended],
  ]);
  return new Set(records.filter(({ now }) => now === undefined || traces.has(now)).map(({ was }) => was));
}

interface Repair {
  /** Have ended, though the queue has them: they must not run again. */
  readonly ended: readonly Ended[];
  /** Were accepted, though the queue does not have them. */
  readonly lost: readonly LostScript[];
  /** Run on a node, and must not be started a second time: those that the queue has, and those that it has not. */
  readonly strays: { readonly held: readonly Queued[]; readonly lost: readonly LostScript[] };
}

export interface LostScript extends Script {
  /** Tasks of an array that need not run again. */
  readonly endedTasks: ReadonlySet<number>;
  /** SLURM had launched it, or this one task of it: it waits for nothing any more. */
  readonly launched?: { readonly task: number | undefined };
}

/** The saved state is at most this old when it is copied, and copying takes a moment; see state_save.c of SLURM. */
export const STATE_AGE_S = 15;

/**
 * The errors of the restored queue. Its state is some seconds older than the scripts and the log of finished jobs,
 * which are copied to other nodes at once.
 *
 * @param onNodes as they were when this controller started
 * @param takenAt seconds since the epoch: when the restored copy was made. What ended long before it is no news, and
 *   may have been queued again since by its user.
 */
export function planRepair(
  queue: readonly Queued[],
  scripts: readonly Script[],
  logged: readonly Ended[],
  onNodes: OnNodes,
  takenAt: number,
): Repair {
  // `NODE_FAIL` is the end of a job that the queue has no more.
  const log = logged.filter(({ state }) => state !== 'PENDING');
  const known = new Set(queue.flatMap(({ name, array }) => [name, array]));
  const gone = new Set(log.filter(({ task }) => task === undefined).map(({ job }) => job));
  const isRecent = ({ endedAt }: Ended) => endedAt >= takenAt - STATE_AGE_S;
  const news = log.filter((it) => isFinal(it) && isRecent(it));
  const arrays = new Set(queue.map(({ array }) => array));
  // A node has seen the end of a job that was requeued just now, too. An older line says nothing of this run.
  const told = new Set(logged.filter((it) => isFinal(it) || isRecent(it)).map(({ job }) => job));
  // Only the old controller knew of these exits: their results are unknown.
  const untold = [...onNodes.ended]
    .filter((job) => known.has(job) && !told.has(job))
    .map((job): Ended => ({ job, name: job, state: 'ENDED', endedAt: takenAt }));
  const missing = scripts
    .filter(({ job }) => !known.has(job) && !gone.has(job) && !onNodes.ended.has(job))
    .map((script) => ({
      ...script,
      endedTasks: new Set(log.flatMap(({ task }) => (task?.array === script.job ? [task.index] : []))),
    }));
  return {
    ended: [
      ...news.filter(({ name, task }) => known.has(name) || arrays.has(task?.array ?? name)),
      ...untold,
    ],
    lost: missing.filter(({ job }) => !onNodes.running.has(job)),
    strays: {
      held: queue.filter(({ name, state }) => state === 'PENDING' && onNodes.running.has(name)),
      lost: missing.filter(({ job }) => onNodes.running.has(job)),
    },
  };
}
