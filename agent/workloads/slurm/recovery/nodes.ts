import { clock } from '../../../base/host.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { COMPLETED_HERE, JOBS_HERE, jobsHere } from '../jobs-here.ts';

const TRIES = 3;
/** For an agent that is starting again, and refuses at once: that of the former controller often is. */
const [PATIENCE_MS, AGAIN_MS] = [15_000, 200];

/** Numbers of batch jobs, as the nodes know them. */
export interface OnNodes {
  readonly running: ReadonlySet<string>;
  readonly ended: ReadonlySet<string>;
}

/** Ids, as gossip has them; this node is one of them. */
export function aliveNodes(view: RoleContext['view']): readonly string[] {
  const members = view.get('gossip')?.members ?? [];
  return members.filter(({ status }) => status === 'alive').map(({ id }) => id);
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
  for (let tries = 1; aliveNodes(view).includes(id); tries += 1) {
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
  const isDead = async () => !aliveNodes(view).includes(id);
  const dead = until(isDead, Number.POSITIVE_INFINITY, answered.signal, AGAIN_MS).then(() => []);
  const [answer] = await Promise.race([asked, dead]).finally(() => answered.abort());
  return answer;
}

/**
 * Ask each node patiently: what it has seen to end would run again.
 *
 * @param withinMs older ends do not count: the job may run again since, because its user wants it
 */
export async function askForAllJobs(context: Asking, withinMs: number): Promise<OnNodes> {
  const ids = aliveNodes(context.view);
  const asked = [JOBS_HERE, COMPLETED_HERE].flatMap((kind) =>
    ids.map((id) => askPatiently(context, id, kind)),
  );
  return onNodes(await Promise.all(asked), withinMs);
}

/** Ask all nodes once. @param withinMs as for {@link askForAllJobs} */
export async function askForJobs({ ask }: Pick<RoleContext, 'ask'>, withinMs: number): Promise<OnNodes> {
  return onNodes(await ask(JOBS_HERE), withinMs);
}

function onNodes(said: readonly unknown[], withinMs: number): OnNodes {
  const answers = said.flatMap((answer) => jobsHere.safeParse(answer).data ?? []);
  const ended = answers.flatMap((it) =>
    it.ended.filter(([, agoMs]) => agoMs <= withinMs).map(([job]) => job),
  );
  return { running: new Set(answers.flatMap((it) => it.running)), ended: new Set(ended) };
}
