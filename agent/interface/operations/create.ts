import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { KEYS } from '../../base/records/keys.ts';
import { type AccountDeps, createAccountOrders } from '../../cluster/accounts/changes.ts';
import { viewOf } from '../../cluster/accounts/view.ts';
import { evict, readmit } from '../../cluster/admission/admission.ts';
import { addJoin, removeJoin } from '../../cluster/admission/joins.ts';
import { createTokenStore } from '../../cluster/admission/token-store.ts';
import { beginRotation, type Recipient } from '../../cluster/cluster-key/rotation-records.ts';
import { verifyCard } from '../../cluster/discovery/card.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { Consensus } from '../../cluster/engine/resources.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { readRegistry } from '../../cluster/registry/read.ts';
import type { RegisteredNode, Registry } from '../../cluster/registry/registry.ts';
import { allowOlder } from '../../runtime/replica/allow-older.ts';
import type { HomeOrders } from '../../workloads/home/operations.ts';
import { createImageOrders } from '../../workloads/k3s/images/operations.ts';
import type { K3sOrders } from '../../workloads/k3s/operations.ts';
import type { SlurmOrders } from '../../workloads/slurm/requests/client.ts';
import { label } from './label.ts';
import { moveRole } from './move-role.ts';
import type { Operations, RecoverWish } from './operations.ts';
import { requestReset } from './reset.ts';

interface OperationDeps {
  readonly etcd: Pick<EtcdClient, 'range' | 'put' | 'delete' | 'txn' | 'grantLease'>;
  readonly paths: { readonly state: string };
  readonly self: () => string | undefined;
  readonly clusterKey: () => Buffer | undefined;
  readonly consensus: () => Consensus | undefined;
  /** How long an order waits for a quorum, in ms. */
  readonly quorumMs: () => number;
  readonly registry: () => Registry | undefined;
  /** Such as 10.42.0.0/16. */
  readonly meshRange: () => string;
  /** Number of the latest rotation of the cluster key that this node knows of. */
  readonly reachedRotation: () => number | undefined;
  readonly now: () => Date;
  /** From the system's generator. */
  readonly random: (bytes: number) => Buffer;
  /** Called with all addresses when one came or went. */
  readonly joinsChanged: (addresses: readonly string[]) => void;
  /** A node that has left returns on `join`. */
  readonly comeBack: () => void;
  /** Serf's, with prune. */
  readonly forceLeave: (id: string) => Promise<void>;
  readonly leave: () => Promise<Done>;
  readonly drain: Operations['drain'];
  readonly recover: (wish: RecoverWish) => Promise<Done>;
  readonly survey: Operations['survey'];
  readonly snapshots: Pick<Operations, 'takeSnapshot' | 'listSnapshots'>;
  readonly slurm: SlurmOrders;
  readonly accounts: Omit<AccountDeps, 'etcd'>;
  readonly home: HomeOrders;
  readonly k3s: K3sOrders;
  /** What runs there ends. */
  readonly retireNode: (name: string) => Promise<void>;
  /** The reset is recorded: make the agent perform it, by a restart or at once. */
  readonly resetRequested: () => void;
}

const LOOK_MS = 250;

/** Implements the commands of the API. Those that need the cluster first wait shortly for a quorum. */
export function createOperations(deps: OperationDeps): Operations {
  const tokens = createTokenStore(deps);
  const images = createImageOrders(deps.etcd);
  const withQuorum =
    <A extends unknown[], T>(act: (...args: A) => Promise<T>) =>
    async (...args: A): Promise<T> => {
      await awaitQuorum(deps);
      return act(...args);
    };
  return {
    ...deps.slurm,
    ...deps.k3s,
    userKubeconfig: async (name) => {
      await needRegistry(deps);
      return deps.k3s.userKubeconfig(name);
    },
    showHome: async () => {
      await awaitRegistry(deps);
      return deps.home.showHome();
    },
    moveHome: withQuorum(async (to, copy) => {
      await needRegistry(deps);
      return deps.home.moveHome(to, copy);
    }),
    restoreKubernetes: withQuorum(deps.k3s.restoreKubernetes),
    join: async (address) => {
      deps.joinsChanged(await addJoin(deps.paths.state, address));
      deps.comeBack();
      return {
        done: `will keep trying to join through ${address}`,
        note: 'node-agent members shows when it answers.',
      };
    },
    forgetJoin: async (address) => {
      deps.joinsChanged(await removeJoin(deps.paths.state, address));
      return {
        done: `will no longer contact ${address}`,
        note: 'A machine that is already a member stays one: node-agent evict removes it.',
      };
    },
    leave: deps.leave,
    drain: deps.drain,
    createToken: withQuorum(tokens.create),
    listTokens: withQuorum(tokens.list),
    revokeToken: withQuorum(tokens.revoke),
    evict: withQuorum(async (node, wish) => {
      if (wish?.name !== undefined && node !== deps.self()) await deps.retireNode(wish.name);
      return evict(deps, node, wish);
    }),
    readmit: withQuorum((node) => readmit(deps, node)),
    label: withQuorum((node, wish) => label(deps.etcd, node, wish)),
    loadImages: withQuorum(images.loadImages),
    removeImages: withQuorum(images.removeImages),
    listImages: withQuorum(images.listImages),
    listAccounts: async () => {
      const { accounts = { users: [], groups: [] } } = await needRegistry(deps);
      return viewOf(accounts, deps.accounts.isShared());
    },
    changeAccounts: withQuorum(createAccountOrders({ etcd: deps.etcd, ...deps.accounts })),
    moveRole: withQuorum((role, node) => moveRole({ ...deps, clock }, role, node)),
    restoreOlder: withQuorum((role) => allowOlder(deps.etcd, role)),
    rotateKey: withQuorum(() => rotateKey(deps)),
    reset: async () => {
      await requestReset(deps.paths, deps.now());
      deps.resetRequested();
      return {
        done: 'resetting this node: all of its state is being removed',
        note: 'A seed that is still attached is applied again at once.',
      };
    },
    survey: deps.survey,
    recover: async (wish) => {
      // Following gives up this node's cluster even if it has a quorum: the operator decides between two.
      if (wish.mode !== 'follow') refuseWithQuorum(deps.consensus());
      return deps.recover(wish);
    },
    takeSnapshot: withQuorum(deps.snapshots.takeSnapshot),
    listSnapshots: deps.snapshots.listSnapshots,
  };
}

async function rotateKey(deps: OperationDeps): Promise<Done> {
  const { etcd, meshRange, random, now, reachedRotation: reached } = deps;
  const key = deps.clusterKey();
  if (key === undefined) throw notNow('this node holds no cluster key');
  // Not this node's copy: after a restart of etcd it may lack an eviction or a node.
  const { nodes, evicted } = await readRegistry(etcd);
  const recipients = recipientsOf(nodes, evicted, meshRange());
  if (recipients.length === 0) throw notNow('no node has registered in the cluster yet');
  const { rotation, endedTokens } = await beginRotation(etcd, recipients, key, random, now(), {
    reached: reached(),
  });
  return {
    done: `the cluster key changes from ${rotation.oldFingerprint} to ${rotation.newFingerprint} on ${recipients.length} nodes`,
    note: `Revoked enrolment tokens: ${endedTokens}.\nTo follow the change: node-agent events -f. Nodes that are off now get the new key automatically if they return within 30 days.`,
  };
}

/**
 * Who gets the new key: registered, not evicted, with a card that its own identity has signed. What stands in etcd may
 * have been written by anyone who held the key: an unsigned mesh key could be a thief's. Pure.
 */
export function recipientsOf(
  nodes: readonly RegisteredNode[],
  evicted: readonly string[],
  range: string,
): readonly Recipient[] {
  return nodes.flatMap(({ id, signed }): Recipient[] => {
    const card = verifyCard(signed, { keys: 'trusted', range }).known?.card;
    // The card speaks for the node that it names, and for no other.
    return card?.id !== id || evicted.includes(id) ? [] : [{ id, meshKey: card.meshKey }];
  });
}

/**
 * What the node knows of the quorum is some seconds old. A follower forwards a write to a dead leader, where it is lost;
 * a linearizable read gets its answer only from a living one, and may be repeated.
 *
 * @throws AgentError `cluster.not-now`; EtcdError when the read fails although there seems to be a quorum
 */
async function awaitQuorum({ etcd, consensus, quorumMs }: OperationDeps): Promise<void> {
  const endMs = clock.monotonicMs() + quorumMs();
  let failure: unknown;
  const read = () =>
    etcd.range(KEYS.node('')).catch((error) => {
      failure = error;
      return expected(error, 'etcd.');
    });
  while (!(consensus()?.quorum && (await read()))) {
    if (consensus()?.genesis === undefined) throw notNow('this node is not in a cluster yet');
    if (clock.monotonicMs() >= endMs) {
      if (consensus()?.quorum && failure !== undefined) throw failure;
      throw notNow('the cluster has no quorum, or it cannot be reached from here');
    }
    await clock.pause(LOOK_MS);
  }
}

/** An agent that has just started knows of the quorum before it has its copy of the registry. */
async function awaitRegistry({
  registry,
  consensus,
  quorumMs,
}: OperationDeps): Promise<Registry | undefined> {
  const endMs = clock.monotonicMs() + quorumMs();
  while (registry() === undefined && consensus()?.genesis !== undefined && clock.monotonicMs() < endMs)
    await clock.pause(LOOK_MS);
  return registry();
}

/** @throws AgentError `cluster.not-now` */
async function needRegistry(deps: OperationDeps): Promise<Registry> {
  const registry = await awaitRegistry(deps);
  if (registry === undefined) throw notNow("this node has not read the cluster's registry yet");
  return registry;
}

/** A recovery creates a second cluster: beside a working one it would only split it. */
function refuseWithQuorum(consensus: Consensus | undefined): void {
  if (!consensus?.quorum) return;
  throw new AgentError({
    code: 'recover.quorum',
    exit: 'notDone',
    message: 'the cluster has a quorum: nothing is lost, and there is nothing to recover',
    evidence: `${consensus.voters.length} voters, and a majority of them answers`,
    fix: 'node-agent status; if only one node is broken: node-agent reset --yes on it',
  });
}

function notNow(message: string): AgentError {
  return new AgentError({
    code: 'cluster.not-now',
    exit: 'notDone',
    message,
    fix: 'node-agent status shows what this node waits for',
  });
}
