import { clock } from '../../../base/host.ts';
import { aliveIn } from '../../../cluster/discovery/call-node.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { COMPLETED_HERE, JOBS_HERE, type JobsHere, jobsHere } from '../jobs-here.ts';
import type { Ended } from './ended.ts';
import type { Period, Run } from './runs.ts';

const TRIES = 3;
/** For an agent that is starting again, and refuses at once: that of the former controller often is. */
const [PATIENCE_MS, AGAIN_MS] = [15_000, 200];

/** A run with times in seconds since the epoch, by this node's clock. */
export interface SeenRun extends Omit<Run, 'beganMs' | 'endedMs'> {
  readonly beganAt?: number | undefined;
  readonly endedAt?: number | undefined;
}

/** Batch jobs by their numbers, as the nodes know them. */
export interface OnNodes {
  readonly running: ReadonlySet<string>;
  readonly ended: ReadonlySet<string>;
  /** Have ended, and still try to tell a controller. */
  readonly unreported: ReadonlySet<string>;
  /** The last one of each. Older agents tell none. */
  readonly runs: ReadonlyMap<string, SeenRun>;
  /** By former controllers. */
  readonly logged: readonly Ended[];
  /** Ids of the nodes whose agents are new enough. */
  readonly keepReceipts: readonly string[];
}

/** Ids, as gossip has them; this node is one of them. */
export function aliveNodes(view: RoleContext['view']): ReadonlySet<string> {
  return aliveIn(view.get('gossip'));
}

export interface Asking extends Pick<RoleContext, 'ask' | 'view'> {
  /** Of a recovery, which waits for nodes that do not answer. Without it each has three tries. */
  readonly recovery?: AbortSignal;
}

/**
 * Ask a node that may be busy again and again, while gossip has it as alive.
 *
 * @returns undefined when it does not answer
 * @throws the reason of the signal
 */
export async function askPatiently(
  { ask, view, recovery }: Asking,
  id: string,
  kind: string,
  body?: unknown,
): Promise<unknown> {
  const endMs = clock.monotonicMs() + (recovery === undefined ? 0 : PATIENCE_MS);
  for (let tries = 1; aliveNodes(view).has(id); tries += 1) {
    const answer = await whileAlive(view, id, ask(kind, [id], body));
    if (answer !== undefined || (tries >= TRIES && clock.monotonicMs() >= endMs)) return answer;
    if (recovery !== undefined) await clock.pause(AGAIN_MS, recovery);
    recovery?.throwIfAborted();
  }
  return undefined;
}

/** A machine without power refuses nothing: gossip finds it dead long before the question times out. */
async function whileAlive(view: RoleContext['view'], id: string, asked: Promise<readonly unknown[]>) {
  const answered = new AbortController();
  const isDead = async () => !aliveNodes(view).has(id);
  const dead = until(isDead, Number.POSITIVE_INFINITY, answered.signal, AGAIN_MS).then(() => []);
  const [answer] = await Promise.race([asked, dead]).finally(() => answered.abort());
  return answer;
}

/**
 * Ask each node patiently: what it has seen to end would run again.
 *
 * @param period older ends do not count: the job may run again since, because its user wants it
 */
export async function askForAllJobs(context: Asking, period: Period): Promise<OnNodes> {
  const ids = [...aliveNodes(context.view)];
  const asked = [JOBS_HERE, COMPLETED_HERE].flatMap((kind) =>
    ids.map(async (id) => answerOf(await askPatiently(context, id, kind, period), id)),
  );
  return onNodes((await Promise.all(asked)).flat(), period);
}

/** Ask all nodes once. @param period as for {@link askForAllJobs} */
export async function askForJobs({ ask }: Pick<RoleContext, 'ask'>, period: Period): Promise<OnNodes> {
  const answers = (await ask(JOBS_HERE, undefined, period)).flatMap((said) => answerOf(said));
  return onNodes(answers, period);
}

interface Answer extends JobsHere {
  readonly id: string | undefined;
  /** When it came, in ms since the epoch. */
  readonly atMs: number;
}

function answerOf(said: unknown, id?: string): readonly Answer[] {
  const { data } = jobsHere.safeParse(said);
  return data === undefined ? [] : [{ ...data, id, atMs: clock.wallClock().getTime() }];
}

function onNodes(answers: readonly Answer[], { sinceMs }: Period): OnNodes {
  const ends = answers.flatMap(({ ended }) => ended).filter(([, agoMs]) => agoMs <= sinceMs);
  const runs = answers.flatMap(({ runs = [], atMs }) => {
    const at = (agoMs: number | undefined) => (agoMs === undefined ? undefined : (atMs - agoMs) / 1_000);
    return runs.map(({ beganMs, endedMs, ...run }) => ({
      ...run,
      beganAt: at(beganMs),
      endedAt: at(endedMs),
    }));
  });
  const oldestFirst = runs.sort((a, b) => (a.beganAt ?? 0) - (b.beganAt ?? 0));
  return {
    running: new Set(answers.flatMap(({ running }) => running)),
    ended: new Set([...ends.map(([job]) => job), ...runs.flatMap((it) => (it.endedAt ? [it.job] : []))]),
    unreported: new Set(ends.flatMap(([job, agoMs]) => (agoMs === 0 ? [job] : []))),
    runs: new Map(oldestFirst.map((run) => [run.job, run])),
    logged: answers.flatMap(({ logged = [] }) => logged),
    keepReceipts: answers.flatMap(({ id, runs }) => (id !== undefined && runs !== undefined ? [id] : [])),
  };
}
