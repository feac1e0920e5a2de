/** One boot of a light node: the agent's controllers, put together as in `agent/program/assemble.ts`. */
import { randomBytes } from 'node:crypto';
import { quorumMsOf, stepOf } from '../../../agent/base/config/steps.ts';
import { boottime, clock } from '../../../agent/base/host.ts';
import type { Log } from '../../../agent/base/log.ts';
import { VERSION } from '../../../agent/base/version.ts';
import { createAccounts } from '../../../agent/cluster/accounts/controller.ts';
import { createFirstAccounts } from '../../../agent/cluster/accounts/first-accounts.ts';
import { clusterKeyController } from '../../../agent/cluster/cluster-key/controller.ts';
import { createKeyHolder } from '../../../agent/cluster/cluster-key/held-keys.ts';
import { createConsensus } from '../../../agent/cluster/consensus/consensus.ts';
import { createDiscovery } from '../../../agent/cluster/discovery/discovery.ts';
import { type Controller, type Engine, runControllers } from '../../../agent/cluster/engine/controller.ts';
import type { Resources } from '../../../agent/cluster/engine/resources.ts';
import { selfIn } from '../../../agent/cluster/engine/self.ts';
import { createStore } from '../../../agent/cluster/engine/store.ts';
import { createRetryingClient } from '../../../agent/cluster/etcd/retrying-client.ts';
import type { EtcdClient } from '../../../agent/cluster/etcd/types.ts';
import { createEvents } from '../../../agent/cluster/events/recorder.ts';
import { meshController } from '../../../agent/cluster/mesh/controller.ts';
import { namesController } from '../../../agent/cluster/mesh/hosts-file.ts';
import { knownHostsController } from '../../../agent/cluster/mesh/known-hosts.ts';
import { createClusterClient } from '../../../agent/cluster/registry/client.ts';
import { createRegistry } from '../../../agent/cluster/registry/controller.ts';
import { createKeep } from '../../../agent/cluster/registry/keep.ts';
import { createSharedWatch } from '../../../agent/cluster/registry/shared-watch.ts';
import { createClusterSettings } from '../../../agent/cluster/settings/controller.ts';
import { createClocks } from '../../../agent/cluster/timers/clocks.ts';
import { createTimers } from '../../../agent/cluster/timers/controller.ts';
import type { Facts } from '../../../agent/node/status/facts.ts';
import type { FoundCondition } from '../../../agent/node/status/status.ts';
import { createKeyChanges } from '../../../agent/program/key-changes.ts';
import { createNews } from '../../../agent/program/news.ts';
import { observeController } from '../../../agent/program/observe.ts';
import { createSnapshots } from '../../../agent/program/snapshot.ts';
import { createKeyNews } from '../../../agent/runtime/contract/key-change.ts';
import type { ServiceContext } from '../../../agent/runtime/contract/service.ts';
import { createEvery } from '../../../agent/runtime/node-workloads/every.ts';
import { createReplicas } from '../../../agent/runtime/replica/replicas.ts';
import { askNodes } from '../../../agent/runtime/roles/ask-nodes.ts';
import { createRoles } from '../../../agent/runtime/roles/controller.ts';
import { startUpgrades } from '../../../agent/workloads/upgrade/service.ts';
import { buildOf, type Machine } from './machine.ts';
import type { Gossip } from './stand-ins/gossip.ts';
import { type Cable, linkController } from './stand-ins/lan.ts';
import { createUnits } from './stand-ins/units.ts';
import { machineWithoutSlots } from './stand-ins/upgrade.ts';
import { createWireguardStandIn } from './stand-ins/wireguard.ts';
import { createWorkloads } from './stand-ins/workloads.ts';
import { statusController } from './status-file.ts';
import { borrowedConsensus, claimsController, inTurns, type Lender } from './thin.ts';

export interface LightNode {
  /** What the operations of an agent get. */
  readonly context: ServiceContext;
  conditions(): readonly FoundCondition[];
  /** Nothing is released or said. Settles when the controllers have ended. */
  cutPower(): Promise<void>;
}

interface Boot {
  readonly machine: Machine;
  readonly facts: Facts;
  readonly log: Log;
  readonly cable: Cable;
  readonly gossip: Gossip;
  readonly lender: Lender;
  /** As `etcd --version` names it. */
  readonly etcd: string;
  /** Into the new image. */
  readonly restart: () => void;
}

type Base = Awaited<ReturnType<typeof createBase>>;

/** Those of a whole node that a thin one runs too, besides its stand-ins and the upgrade. */
const OF_THIN_NODES = ['peer-channel', 'own-card', 'rotation'];
const LEFT_OUT = ['links', 'beacon'];
const SELF_ARGV = ['/usr/bin/node-agent'] as const;

export async function bootNode(boot: Boot): Promise<LightNode> {
  const { machine, log, cable, lender } = boot;
  const { paths, isThin } = machine;
  const base = await createBase(boot);
  const { store, units, events, keys, discovery, client, context, upgrades, every, workloads, stop } = base;
  const { channel } = discovery;
  const consensus = isThin
    ? borrowedConsensus(machine, units, lender)
    : createConsensus({
        paths,
        log,
        units,
        channel,
        past: discovery.past,
        mayRestart: () => changes.mayRestart(),
      });
  const changes: ReturnType<typeof createKeyChanges> = createKeyChanges({
    ...{ state: paths.state, keys, etcd: client, discovery, consensus, events, log, get: store.get },
    ...{ now: clock.monotonicMs, wallClock: clock.wallClock, random: Math.random, randomBytes },
    gossip: { holdsKeys: async () => true },
    self: () => selfIn(store)?.identity.id,
    tellWorkloads: createKeyNews([...workloads.roles, ...workloads.everywhere], clock.monotonicMs),
    awaitsSecret: () => false,
    clusterName: () => selfIn(store)?.settings.cluster.name ?? '',
  });
  const runs = ({ name }: Controller) => (isThin ? OF_THIN_NODES.includes(name) : !LEFT_OUT.includes(name));
  const controllers = [
    clusterKeyController(keys),
    linkController(machine.address),
    ...discovery.controllers.filter(runs),
    ...changes.controllers.filter(runs).map((it) => (isThin ? inTurns(machine, it) : it)),
    boot.gossip.controllerFor(machine.address, isThin),
    consensus.controller,
    ...(isThin
      ? [claimsController(machine, client, lender), ...base.accounts]
      : await ofWholeNode(base, machine)),
    every,
    ...(upgrades.controllers ?? []),
  ];
  const giveUp = (reason: string) => {
    if (!stop.signal.aborted) throw new Error(`${machine.name}: ${reason}`);
  };
  store.set('facts', boot.facts);
  const engine = runControllers({
    controllers,
    store,
    log,
    stop: stop.signal,
    halted: () => false,
    giveUp,
    onConditions: base.news.conditions,
  });
  base.running.engine = engine;
  return {
    context,
    conditions: base.snapshot.conditions,
    async cutPower() {
      cable.pull();
      await Promise.all([...base.clients.map((it) => it.close()), units.cutPower()]);
      stop.abort('power cut');
      await engine.done;
      await base.running.states?.close();
    },
  };
}

/** What whole and thin nodes have in common. */
async function createBase({ machine, log, cable, gossip, lender, etcd, restart }: Boot) {
  const { paths, isThin } = machine;
  const stop = new AbortController();
  const store = isThin ? lender.storeFor() : createStore<Resources>();
  const { get } = store;
  const units = createUnits(machine);
  const events = await createEvents({ paths, clock });
  const news = createNews(store, events, stop.signal);
  const keys = await createKeyHolder(paths.state, clock.wallClock);
  const pace = stepOf(machine.timers);
  // The leader makes no node a voter whose etcd is of another series.
  const versions = {
    agent: VERSION,
    image: buildOf(machine),
    serf: 'stand-in',
    etcd: isThin ? 'unknown' : etcd,
  };
  const discovery = createDiscovery({
    ...{ paths, log, transport: cable.transport, versions: async () => versions },
    graceMs: () => (isThin ? 0 : 2 * pace.answerMs),
  });
  const clients: EtcdClient[] = [];
  const clientOf = (timeoutMs = Math.max(5_000, pace.callMs)): EtcdClient => {
    const made = createClusterClient(() => get('consensus'), timeoutMs);
    clients.push(made);
    return made;
  };
  const client = clientOf();
  const running: { engine?: Engine; states?: ReturnType<typeof createReplicas> } = {};
  const snapshot = createSnapshots({
    ...{ store, events, refusals: discovery.refusals.list, halted: () => undefined },
    found: () => running.engine?.conditions() ?? [],
  });
  const workloads = createWorkloads(machine, gossip);
  const ask = askNodes(discovery.channel, store, workloads.everywhere, paths);
  const quorumMs = () => quorumMsOf(pace);
  const context: ServiceContext = {
    ...{ paths, log, ask, units, get, quorumMs, channel: discovery.channel, again: () => {} },
    etcd: createRetryingClient(client, () => (stop.signal.aborted ? 0 : quorumMs())),
    members: () => snapshot.view().members,
    drain: () => every.drain(stop.signal),
  };
  const upgrades = startUpgrades(context, machineWithoutSlots(restart));
  const every: ReturnType<typeof createEvery> = createEvery({
    ...{ units, paths, log, ask, selfArgv: SELF_ARGV, workloads: workloads.everywhere },
    ...{ keep: createKeep(client), holdsBack: () => upgrades.holdsBack?.() ?? false },
  });
  const noSessions = { list: async () => [], end: async () => {} };
  const accounts = [createAccounts(paths, noSessions, async () => true).controller];
  return {
    ...{ stop, store, units, events, keys, discovery, client, clients, clientOf, running, snapshot },
    ...{ workloads, context, upgrades, every, accounts, news },
  };
}

async function ofWholeNode(base: Base, machine: Machine): Promise<Controller[]> {
  const { store, events, client, clientOf, snapshot, workloads, every } = base;
  const { paths, log, channel, get, units, ask } = base.context;
  const subscribe = (changed: () => void) =>
    base.news.follow({ inputs: () => {}, conditions: changed, view: changed });
  const wireguard = createWireguardStandIn();
  const settings = await createClusterSettings({
    ...{ state: paths.state, etcd: client, channel, events, get },
    conditions: snapshot.conditions,
  });
  const states = createReplicas({ paths, channel, get, log, client: clientOf() });
  base.running.states = states;
  const sharedWatch = createSharedWatch();
  const roles = createRoles({
    ...{ units, paths, log, ask, view: store, selfArgv: SELF_ARGV, roles: workloads.roles },
    states,
    client: { ...clientOf(stepOf(machine.timers).leaseSeconds * 150), watch: sharedWatch.watch },
    addresses: { hold: wireguard.holdAddress, release: wireguard.releaseAddress, listHeld: async () => [] },
    isDraining: () => every.isDraining() || settings.isBehind(),
  });
  return [
    meshController(paths.state, () => wireguard),
    namesController(paths.hosts, workloads.roles),
    knownHostsController(paths),
    createTimers({ client, paths, log }),
    createClocks(client),
    createRegistry({ client, log, shared: sharedWatch }),
    settings.controller,
    createFirstAccounts({ etcd: client, systemAccounts: paths.systemAccounts, log }),
    ...base.accounts,
    roles,
    observeController({ events, subscribe, snapshot: snapshot.observed }),
    { ...statusController(machine, snapshot, boottime.sinceBootMs()), subscribe },
  ];
}
