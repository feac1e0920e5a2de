import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { KEYS } from '../../base/records/keys.ts';
import { firstFew } from '../../base/terminal/table.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';

interface WaitDeps {
  readonly get: View['get'];
  readonly etcd: Pick<EtcdClient, 'range'>;
  quorumMs(): number;
}

const POLL_MS = 250;

/**
 * What the node knows of the quorum is some seconds old. A follower forwards a write to a dead leader, where it is lost;
 * a linearizable read gets its answer only from a living one, and may be repeated.
 *
 * @throws AgentError `cluster.not-now`; EtcdError when the read fails although there seems to be a quorum
 */
export async function needQuorum({ etcd, get, quorumMs }: WaitDeps): Promise<void> {
  const endMs = clock.monotonicMs() + quorumMs();
  let failure: unknown;
  const read = () =>
    etcd.range(KEYS.node('')).catch((error) => {
      failure = error;
      return expected(error, 'etcd.');
    });
  while (!(get('consensus')?.quorum && (await read()))) {
    if (get('consensus')?.genesis === undefined) throw notNow('this node is not in a cluster yet');
    if (clock.monotonicMs() >= endMs) {
      if (get('consensus')?.quorum && failure !== undefined) throw failure;
      throw notNow('the cluster has no quorum, or this node cannot reach it');
    }
    await clock.pause(POLL_MS);
  }
}

/** An agent that has just started knows of the quorum before it has its copy of the registry. */
export async function awaitRegistry({ get, quorumMs }: WaitDeps): Promise<void> {
  const endMs = clock.monotonicMs() + quorumMs();
  const isPending = () => get('registry') === undefined && get('consensus')?.genesis !== undefined;
  while (isPending() && clock.monotonicMs() < endMs) await clock.pause(POLL_MS);
}

/** @throws AgentError `cluster.not-now` */
export async function needRegistry(deps: WaitDeps): Promise<void> {
  await awaitRegistry(deps);
  if (deps.get('registry') === undefined) throw notNow("this node has not read the cluster's registry yet");
}

/** @throws AgentError `cluster.worker` */
export function needCoreNode({ get }: Pick<WaitDeps, 'get'>): void {
  if (!get('consensus')?.isRelayed) return;
  const alive = get('gossip')?.members.flatMap(({ id, status }) => (status === 'alive' ? [id] : [])) ?? [];
  const core = (get('cards') ?? []).filter(
    ({ card: { id } }) => get('core')?.includes(id) && alive.includes(id),
  );
  throw onWorker(core.map(({ card }) => card.name).sort());
}

/** @param core names of living core nodes */
export function onWorker(core: readonly string[]): AgentError {
  return new AgentError({
    code: 'cluster.worker',
    exit: 'notDone',
    message: 'this node is a worker, and only core nodes change accounts or the cluster',
    fix: `run this on a core node${core.length === 0 ? '; node-agent status lists them' : `: ${firstFew(core)}`}`,
  });
}

export function notNow(message: string): AgentError {
  return new AgentError({
    code: 'cluster.not-now',
    exit: 'notDone',
    message,
    fix: 'run node-agent status to see what this node is waiting for',
  });
}
