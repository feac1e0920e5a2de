/** What has become of jobs since the restored queue was saved. Pure. */
import type { Claim } from '../receipts/messages.ts';
import { type Ended, isFinal } from './ended.ts';
import type { OnNodes, SeenRun } from './nodes.ts';

/** A job, a task of an array, or a part of a heterogeneous job, as the restored controller has it. */
export interface Queued {
  /** As scontrol takes it: `17`, `15_2`, `18+1`. The first part has the plain number, which means all parts. */
  readonly name: string;
  /** Its number. Tasks that have not begun share that of their array. */
  readonly job: string;
  /** Of the array, where it is one. */
  readonly array: string;
  /** `PENDING`, `RUNNING`, ... */
  readonly state: string;
  readonly user: number;
  /** A recovery holds it, since it ran on a node. */
  readonly isStray: boolean;
}

/** The administrator's comment on such a job. */
export const STRAY = 'runs since before the controller moved';

/** `squeue --array --Format` for {@link queuedIn}. */
export const QUEUE_FORMAT = ['JobArrayID', 'JobID', 'ArrayJobID', 'State', 'UserID', 'admin_comment']
  .map((field) => `${field}:|`)
  .join();

export function queuedIn(shown: string): readonly Queued[] {
  return shown.split('\n').flatMap((line) => {
    const [name = '', job = '', array = '', state = '', user, comment] = line.split('|');
    if (!/^\d+$/.test(job)) return [];
    return [
      { name: name.replace(/\+0$/, ''), job, array, state, user: Number(user), isStray: comment === STRAY },
    ];
  });
}

export interface End {
  /** `COMPLETED`, `CANCELLED`, ...; `ENDED` when nobody knows how. */
  readonly state: string;
  /** Absent for a job that was cancelled, and when nobody knows. */
  readonly exit?: number | undefined;
}

interface Repair {
  /** Have ended, though the queue has them: they must not run again. */
  readonly ended: readonly (readonly [Queued, End])[];
  /** Are pending, but are on a node under this number: they must not be started a second time. */
  readonly strays: readonly (readonly [Queued, string])[];
  /** Were strays in an interrupted recovery, and are to run again. */
  readonly released: readonly Queued[];
}

const ACTIVE = ['PENDING', 'RUNNING', 'SUSPENDED'];

/** The saved state is at most this old when it is copied, and copying takes a moment; see state_save.c of SLURM. */
export const STATE_AGE_S = 15;

/**
 * The errors of the restored queue. Its state is some seconds older than the log of finished jobs, and only the nodes know
 * what came after the last copy of that log.
 *
 * @param takenAt seconds since the epoch: when the restored copy was made. What ended long before it is no news, and
 *   may have been queued again since by its user.
 */
export function planRepair(
  queue: readonly Queued[],
  log: readonly Ended[],
  onNodes: OnNodes,
  takenAt: number,
): Repair {
  const recent = [...log, ...onNodes.logged].filter(({ endedAt }) => endedAt >= takenAt - STATE_AGE_S);
  const linesOf = Map.groupBy(recent, ({ name }) => name);
  const sharing = Map.groupBy(queue, ({ job }) => job);
  const tasks = tasksOf(onNodes);
  const ended: [Queued, End][] = [];
  const strays: [Queued, string][] = [];
  const released: Queued[] = [];
  for (const it of queue) {
    if (it.name.includes('+') || !ACTIVE.includes(it.state)) continue;
    const isPending = it.state === 'PENDING';
    const own = sharing.get(it.job)?.length === 1 ? it.job : undefined;
    const number = (isPending ? tasks.get(`${it.name} ${it.user}`) : undefined) ?? own;
    const lines = linesOf.get(it.name) ?? [];
    const end = endInLog(lines) ?? (number === undefined ? undefined : endOnNode(number, lines, onNodes));
    if (number !== undefined && isOnNode(number, it, onNodes)) {
      // One that the queue has as running tells its end itself.
      if (end?.state === 'CANCELLED') ended.push([it, end]);
      else if (isPending) strays.push([it, number]);
    } else if (end !== undefined) ended.push([it, end]);
    // The tasks that have not begun have one line together.
    else if (isPending && endInLog(linesOf.get(it.array) ?? [])?.state === 'CANCELLED')
      ended.push([it, { state: 'CANCELLED' }]);
    else if (it.isStray) released.push(it);
  }
  return { ended, strays, released };
}

/** Or slurmd may still be aborting it, since an interrupted recovery: it would refuse the next launch. */
function isOnNode(
  number: string,
  { isStray, state }: Queued,
  { running, unreported, ended }: OnNodes,
): boolean {
  return (
    running.has(number) || unreported.has(number) || (isStray && state === 'PENDING' && ended.has(number))
  );
}

/**
 * What has ended of a job that the queue lacks.
 *
 * @returns undefined while some of it runs
 */
export function pastOf({ job, user }: Claim, log: readonly Ended[], onNodes: OnNodes) {
  const isOwn = (name: string) => name === job || name.startsWith(`${job}_`);
  const numbers = new Map([[job, job]]);
  for (const [key, number] of tasksOf(onNodes)) {
    const [name = '', owner] = key.split(' ');
    if (!isOwn(name) || Number(owner) !== user) continue;
    // The last task has the number of the array.
    if (number === job) numbers.delete(job);
    numbers.set(name, number);
  }
  if ([...numbers.values()].some((number) => onNodes.running.has(number))) return undefined;
  const linesOf = Map.groupBy(
    log.filter(({ name }) => isOwn(name)),
    ({ name }) => name,
  );
  const ends = [...new Set([...numbers.keys(), ...linesOf.keys()])].flatMap((name) => {
    const [lines = [], number] = [linesOf.get(name), numbers.get(name)];
    const end = endInLog(lines) ?? (number === undefined ? undefined : endOnNode(number, lines, onNodes));
    return end === undefined ? [] : [{ ...end, task: name.split('_')[1] }];
  });
  return {
    exit: ends.length === 0 ? undefined : Math.max(...ends.map(({ exit = 1 }) => exit)),
    tasks: ends.flatMap(({ task }) => (task === undefined ? [] : [Number(task)])),
    isCancelled: ends.some(({ task, state }) => task === undefined && state === 'CANCELLED'),
  };
}

/** How the script of a run has exited; undefined when SLURM has aborted it, and while it runs. */
export function endOfRun({ exit }: SeenRun): End | undefined {
  return exit === undefined ? undefined : { state: exit === 0 ? 'COMPLETED' : 'FAILED', exit };
}

/**
 * The numbers of tasks, by name and user. A job that a task has submitted inherits its variables, and makes the same note
 * with a greater number.
 */
function tasksOf({ runs }: OnNodes): ReadonlyMap<string, string> {
  const greatestFirst = [...runs.values()].sort((a, b) => Number(b.job) - Number(a.job));
  return new Map(
    greatestFirst.flatMap(({ job, task }) => (task ? [[`${task.name} ${task.user}`, job]] : [])),
  );
}

function endInLog(lines: readonly Ended[]): End | undefined {
  const { state, exit = 0 } = lines.find(isFinal) ?? {};
  if (state === undefined) return undefined;
  // A job that ran out of time or memory may have the code 0.
  return state === 'CANCELLED' ? { state } : { state, exit: state === 'COMPLETED' ? 0 : exit || 1 };
}

/** @param lines of the job in the log, none of them final: a run that a requeue has ended is not its end */
function endOnNode(job: string, lines: readonly Ended[], onNodes: OnNodes): End | undefined {
  const run = onNodes.runs.get(job);
  // The node's agent is an older one, or its journal lacks the line.
  if (run?.endedAt === undefined)
    return onNodes.ended.has(job) && lines.length === 0 ? { state: 'ENDED' } : undefined;
  const { beganAt = 0, endedAt: runEndedAt } = run;
  return lines.some(({ endedAt }) => endedAt >= beganAt - 1 && endedAt <= runEndedAt + 1)
    ? undefined
    : endOfRun(run);
}
