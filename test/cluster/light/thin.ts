/**
 * Two cores cannot let a thousand nodes each follow a thousand others. A thin node borrows that knowledge from a whole node
 * in its process, so it has no watch and does not poll the voters. It writes and answers by the agent's own code.
 */
import { digestsOf } from '../../../agent/base/config/layers.ts';
import { clock } from '../../../agent/base/host.ts';
import { createLocalEtcd, markOf } from '../../../agent/cluster/consensus/local-etcd.ts';
import { ownCardOf } from '../../../agent/cluster/discovery/own-card.ts';
import type { Controller, View } from '../../../agent/cluster/engine/controller.ts';
import type { Resources } from '../../../agent/cluster/engine/resources.ts';
import { selfIn } from '../../../agent/cluster/engine/self.ts';
import { createTurns } from '../../../agent/cluster/engine/serial-queue.ts';
import { createStore, type Store } from '../../../agent/cluster/engine/store.ts';
import type { Units } from '../../../agent/cluster/engine/units.ts';
import type { EtcdClient } from '../../../agent/cluster/etcd/types.ts';
import { addressKeeper } from '../../../agent/cluster/mesh/address-keeper.ts';
import { addressInputs, nodeOf } from '../../../agent/cluster/mesh/inputs.ts';
import { planClaims, transactionsOf } from '../../../agent/cluster/registry/claims.ts';
import { caKeysOf } from '../../../agent/node/identity/key-uses.ts';
import type { Machine } from './machine.ts';

/** What the thin nodes of a process share. */
export interface Lender {
  /** The resources of a whole node, as last seen with a quorum. */
  readonly full: View['get'];
  /** For a thin node: its own resources, and the borrowed ones. */
  storeFor(): Store<Resources>;
}

const BORROWED: readonly (keyof Resources)[] = ['registry', 'cards', 'timers'];
const LOOK_MS = 250;
const SOON_MS = 2_000;

/** @param wholes the running whole nodes of this process */
export function createLender(wholes: () => readonly Pick<View, 'get'>[]): Lender {
  let full: Partial<Resources> = {};
  let lent: Partial<Resources> = {};
  const news = createStore<Record<string, unknown>>();
  clock.every(LOOK_MS, () => {
    const { get } = wholes().find((it) => it.get('consensus')?.quorum && it.get('registry')) ?? {};
    const registry = get?.('registry');
    if (get === undefined || registry === undefined) return;
    full = Object.fromEntries([...BORROWED, 'consensus' as const].map((name) => [name, get(name)]));
    // Records of other nodes cause no pass, and cost none any time.
    lent = { ...full, registry: { ...registry, nodes: [], addresses: {}, names: {} } };
    news.set('registry', lent.registry);
    const { leader, voters, endpoints } = full.consensus ?? {};
    news.set('voters', { leader, voters, endpoints });
  });
  return {
    full: (name) => full[name],
    storeFor() {
      const own = createStore<Resources>();
      return {
        ...own,
        get: (name) => (BORROWED.includes(name) ? lent[name] : own.get(name)),
        watch(names, call) {
          const borrowed = names.flatMap((name) => (name === 'core' ? 'voters' : name));
          const ends = [own.watch(names, call), news.watch(borrowed, call)];
          return () => void ends.map((end) => end());
        },
      };
    },
  };
}

const LANES = Array.from({ length: 32 }, () => createTurns());

/** For a controller that calls etcd: in one thread a thousand handshakes at once all time out, again and again. */
export function inTurns({ number }: Machine, controller: Controller): Controller {
  const { exclusive } = LANES[number % LANES.length] ?? createTurns();
  return { ...controller, reconcile: (view, signal) => exclusive(() => controller.reconcile(view, signal)) };
}

/** In place of the controller `consensus`: the lender's view of the voters, with certificates of its own. */
export function borrowedConsensus({ paths }: Machine, units: Units, lender: Lender) {
  const etcd = createLocalEtcd(paths, units);
  let applied = '';
  const controller: Controller = {
    name: 'consensus',
    inputs: ['clusterKey', 'mesh', 'core'],
    outputs: ['consensus'],
    async reconcile(view) {
      const [seen, key, address] = [
        lender.full('consensus'),
        view.get('clusterKey'),
        view.get('mesh')?.address,
      ];
      if (seen === undefined || key === undefined || address === undefined) return {};
      await etcd.certify(caKeysOf(key), selfIn(view)?.identity.id ?? '', address);
      applied = markOf(caKeysOf(key));
      const { genesis, confirmed, quorum, leader, voters, learners, endpoints, alarms } = seen;
      const cluster = { genesis, confirmed, quorum, leader, voters, learners, endpoints, alarms };
      return { outputs: { consensus: { ...cluster, place: 'client', tls: etcd.tls } } };
    },
  };
  return { controller, hasApplied: (keys: readonly Uint8Array[]) => markOf(keys) === applied };
}

/** In place of the controllers `mesh` and `registry`: it chooses an address, and registers. It has no peers. */
export function claimsController({ paths }: Machine, client: EtcdClient, lender: Lender): Controller {
  const keeper = addressKeeper(paths.state);
  return {
    name: 'claims',
    inputs: ['ownCard', 'consensus'],
    outputs: ['mesh'],
    async reconcile(view) {
      const [node, registry] = [nodeOf(view), lender.full('registry')];
      if (node === undefined || registry === undefined) return { againMs: SOON_MS };
      const inputs = addressInputs(node, { get: lender.full });
      const { address = '' } = (await keeper.update({ ...inputs, voter: false })).claim ?? {};
      const outputs = { mesh: { ready: true, driver: 'kernel', address, peers: [] } } as const;
      const [signed, card] = [view.get('ownCard'), ownCardOf(view)];
      if (signed === undefined || card?.genesis === undefined) return { outputs, againMs: SOON_MS };
      const { labels } = node.settings;
      const desired = { ...card, address, signed, labels, settings: digestsOf(node.settings) };
      const seen = { registry, members: view.get('gossip')?.members ?? [] };
      const { actions, conditions } = planClaims(desired, seen, clock.monotonicMs(), clock.wallClock());
      for (const txn of transactionsOf(actions)) await client.txn(txn);
      // As long as the agent waits before it repeats a write.
      return { outputs, conditions, ...(actions.length + conditions.length > 0 && { againMs: 5_000 }) };
    },
  };
}
