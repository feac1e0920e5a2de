import { AgentError } from '../../base/errors.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import { createTurns } from '../engine/serial-queue.ts';
import { clientUrlOf, peerUrlOf } from '../etcd/config.ts';
import type { FoundingKind } from '../genesis/founding.ts';
import { inputsFrom } from './inputs.ts';
import { leaveCluster } from './leave.ts';
import { trustDisk } from './old-data.ts';
import { newsIn, SOON_MS } from './pace.ts';
import {
  type AfterRecovery,
  forceNewCluster,
  type RecoverDeps,
  type Recovered,
  recoverFromSnapshot,
} from './recover.ts';
import { beginLife, keeperOf, type Life, type LifeDeps } from './session.ts';
import { listSnapshots, type SnapshotFile } from './snapshots.ts';
import { SURVEY, type Survey } from './survey.ts';
import { surveyNodes } from './survey-nodes.ts';

export interface ConsensusPart {
  readonly controller: Controller;
  /** Take this node out of its cluster. @throws AgentError `leave.*` */
  leave(): Promise<string>;
  /** Rejoin after {@link leave}. */
  rejoin(): Promise<void>;
  /** @param caKeys for etcd, on a node that has none. @throws AgentError `recover.*` */
  recoverFromSnapshot(file: string | undefined, after?: AfterRecovery, caKeys?: CaKeys): Promise<Recovered>;
  /** @throws AgentError `recover.*` */
  forceNewCluster(after?: AfterRecovery, caKeys?: CaKeys): Promise<Recovered>;
  /** Ask every node that we know how it sees the cluster: before {@link recoverFromSnapshot} and the like. */
  survey(): Promise<Survey>;
  /** Follow the cluster that this node recovered from ours, or whose key it has. */
  follow(founder: string): Promise<void>;
  /** Start etcd with the data on this disk, although it is old. @throws AgentError `recover.not-old` */
  trustDisk(): Promise<void>;
  /** Take a snapshot of the cluster's data now. @throws whatever keeps it from being taken */
  takeSnapshot(): Promise<SnapshotFile>;
  /** Those of this node, oldest first. */
  listSnapshots(): Promise<readonly SnapshotFile[]>;
  /** The files for etcd match these CA keys, and etcd, if it runs here, uses them. */
  hasApplied(caKeys: readonly Uint8Array[]): boolean;
}

type CaKeys = readonly Uint8Array[];

const KINDS: readonly FoundingKind[] = ['promise', 'adopt'];

/** Consensus on this node: whether there is a cluster, the node's place in it, and the duties beside its leader. */
export function createConsensus(deps: LifeDeps & { readonly isWaiting?: () => boolean }): ConsensusPart {
  const { paths, log, channel, past } = deps;
  let life: Life | undefined;
  let leaving = false;
  let last: Outcome = {};
  let nudge = () => {};
  const turns = createTurns(() => nudge());

  for (const kind of KINDS) {
    channel.handle(kind, (peer, body) => {
      if (life === undefined || life.keeper.now().left) throw new Error('not ready to found a cluster');
      return life.answer(kind, peer.id, body);
    });
  }
  channel.handle(SURVEY, async () => life?.surveyed() ?? { quorum: false, place: 'none' });

  async function pass(view: View): Promise<Outcome> {
    const inputs = inputsFrom(view, leaving);
    if (inputs === undefined) return {};
    if (life?.identity.id !== inputs.identity.id) life = await beginLife(deps, inputs.identity, inputs);
    nudge = view.nudge;
    // A machine that waits for admission founds nothing.
    if (deps.isWaiting?.() && life.keeper.now().genesis === undefined)
      return { ...last, conditions: [], againMs: SOON_MS };
    return life.pass(inputs, view.get('registry')?.evicted ?? []);
  }

  function living(): Life {
    if (life !== undefined) return life;
    throw notYet('consensus.not-ready', 'this node is not in a cluster yet', 'what it waits for');
  }

  return {
    controller: {
      name: 'consensus',
      inputs: ['facts', 'clusterKey', 'cards', 'ownCard', 'gossip', 'mesh', 'registry', 'timers'],
      urgent: ['clusterKey'],
      urgentIn: newsIn,
      outputs: ['consensus'],
      timeoutMs: 180_000,
      async reconcile(view) {
        if (turns.busy()) return { ...last, againMs: SOON_MS };
        last = await turns.exclusive(() => pass(view));
        return last;
      },
      async close() {
        life?.member.snapshots.close();
        life?.member.client.close();
      },
    },
    async leave() {
      const { keeper, member, inputs } = living();
      const { self, timers } = inputs();
      leaving = true;
      try {
        return await leaveCluster({
          ...{ keeper, member, self, state: paths.state, log, timers },
          exclusive: turns.order,
        });
      } finally {
        leaving = false;
        nudge();
      }
    },
    async rejoin() {
      // A node that had left when its agent began takes no part yet.
      const keeper = life?.keeper ?? (await keeperOf(paths.state));
      await keeper.change((durable) => ({ ...durable, left: undefined }));
      nudge();
    },
    recoverFromSnapshot: (file, after, caKeys) =>
      turns.order(async () => recoverFromSnapshot(await recoveryOf(living(), deps, caKeys), file, after)),
    forceNewCluster: (after, caKeys) =>
      turns.order(async () => forceNewCluster(await recoveryOf(living(), deps, caKeys), after)),
    async survey() {
      const { keeper, inputs, observation, surveyed } = living();
      const others = await surveyNodes(channel, inputs(), keeper.now().voters ?? [], observation());
      return { own: surveyed(), others };
    },
    async follow(founder) {
      const { keeper } = living();
      await keeper.change((durable) => ({ ...durable, follow: founder }));
      log.warning('told to follow a recovered cluster', { founder });
      nudge();
    },
    trustDisk: () => turns.order(() => trustDisk(living().keeper, past)),
    takeSnapshot: async () => living().member.snapshots.take(),
    listSnapshots: () => listSnapshots(paths.state),
    hasApplied: (keys) => life?.member.hasApplied(keys) ?? false,
  };
}

async function recoveryOf(
  { identity, keeper, member, inputs }: Life,
  { paths, log }: LifeDeps,
  caKeys?: CaKeys,
): Promise<RecoverDeps> {
  const { self, settings, mesh, timers } = inputs();
  if (!mesh?.ready || mesh.address === undefined)
    throw notYet('recover.mesh', 'the mesh is not up, and etcd needs its address', 'why');
  if (caKeys !== undefined) await member.etcd.certify(caKeys, self, mesh.address);
  const { peer_port: peerPort, client_port: clientPort } = settings.consensus;
  return {
    ...{ paths, log, keeper, identity, etcd: member.etcd },
    wish: { nodeId: self, meshAddress: mesh.address, peerPort, clientPort, timers: timers.etcd },
    ownPeerUrl: peerUrlOf(mesh.address, peerPort),
    localEndpoint: clientUrlOf('127.0.0.1', clientPort),
  };
}

function notYet(code: string, message: string, told: string): AgentError {
  return new AgentError({ code, exit: 'notDone', message, fix: `run node-agent status to see ${told}` });
}
