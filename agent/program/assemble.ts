import { randomBytes } from 'node:crypto';
import { quorumMsOf, slackOf, stepOf, USUAL } from '../base/config/steps.ts';
import { AgentError, EXIT_CODES } from '../base/errors.ts';
import { clock, processes } from '../base/host.ts';
import type { Log } from '../base/log.ts';
import type { Environment, Paths } from '../base/paths.ts';
import type { Revision } from '../base/records/settings.ts';
import type { ServiceManager } from '../base/systemd.ts';
import { createConfirmations } from '../cluster/accounts/confirmations.ts';
import { createAccounts } from '../cluster/accounts/controller.ts';
import { createFirstAccounts } from '../cluster/accounts/first-accounts.ts';
import { createChangeLimit } from '../cluster/accounts/own-account.ts';
import { SESSIONS } from '../cluster/accounts/sessions.ts';
import { loadJoins } from '../cluster/admission/joins.ts';
import { clusterKeyController } from '../cluster/cluster-key/controller.ts';
import { createKeyHolder } from '../cluster/cluster-key/held-keys.ts';
import { createConsensus } from '../cluster/consensus/consensus.ts';
import { createDiscovery } from '../cluster/discovery/discovery.ts';
import { ownCardOf } from '../cluster/discovery/own-card.ts';
import { unitsFor } from '../cluster/engine/choose-units.ts';
import { AGAIN, type Engine, runControllers } from '../cluster/engine/controller.ts';
import { graphText } from '../cluster/engine/graph.ts';
import type { HaltReason } from '../cluster/engine/halt-reason.ts';
import type { Resources } from '../cluster/engine/resources.ts';
import { createStore } from '../cluster/engine/store.ts';
import { createRetryingClient } from '../cluster/etcd/retrying-client.ts';
import { createEvents } from '../cluster/events/recorder.ts';
import { gossipService } from '../cluster/gossip/controller.ts';
import { createMesh } from '../cluster/mesh/mesh.ts';
import { createClusterClient } from '../cluster/registry/client.ts';
import { createRegistry } from '../cluster/registry/controller.ts';
import { createKeep } from '../cluster/registry/keep.ts';
import { createSharedWatch } from '../cluster/registry/shared-watch.ts';
import { createClusterSettings } from '../cluster/settings/controller.ts';
import { createTime } from '../cluster/time/controller.ts';
import { createClocks } from '../cluster/timers/clocks.ts';
import { createTimers } from '../cluster/timers/controller.ts';
import { type ApiParts, afterChange, routeOf } from '../interface/api/routes.ts';
import type { ClusterView } from '../interface/api/view.ts';
import { createMetrics } from '../interface/metrics/controller.ts';
import type { CoreContext } from '../interface/operations/context.ts';
import { createDeparture, type Departure } from '../interface/operations/departure.ts';
import { createEviction } from '../interface/operations/eviction.ts';
import type { Facts } from '../node/status/facts.ts';
import type { FoundCondition } from '../node/status/status.ts';
import { isAnyUsed } from '../runtime/contract/in-use.ts';
import { installed } from '../runtime/contract/installed.ts';
import { createKeyNews } from '../runtime/contract/key-change.ts';
import { portTable } from '../runtime/contract/ports.ts';
import type { ServiceContext } from '../runtime/contract/service.ts';
import { awaitsSecret, createCore } from '../runtime/core/controller.ts';
import { createRelay } from '../runtime/core/relay.ts';
import { createEvery } from '../runtime/node-workloads/every.ts';
import { createReplicas } from '../runtime/replica/replicas.ts';
import { askNodes } from '../runtime/roles/ask-nodes.ts';
import { createRoles } from '../runtime/roles/controller.ts';
import { createGuard } from '../runtime/roles/guard.ts';
import { RESTART_SIGNAL } from '../runtime/roles/handover.ts';
import { NODE_WORKLOADS, ROLES, WORKLOADS } from '../workloads/workloads.ts';
import { haltController } from './halt.ts';
import { createKeyChanges, type KeyChanges } from './key-changes.ts';
import { createNews, type Listener } from './news.ts';
import { observeController } from './observe.ts';
import { CORE_OPERATIONS, startServices } from './operations.ts';
import { createSnapshots } from './snapshot.ts';

/** What makes machines a cluster, as the daemon sees it. */
export interface ClusterPart {
  /** What the inputs of the node say now; cheap when nothing changed. */
  takeFacts(facts: Facts): void;
  /** The revision of the cluster's settings that this node is to run. */
  settings(): Revision;
  /** The current reasons why this node is not a full member. */
  conditions(): readonly FoundCondition[];
  view(): ClusterView;
  follow?(listener: Listener): void;
  readonly api: Omit<ApiParts, 'snapshot' | 'now'>;
  /** Settles when everything has stopped after the signal. */
  readonly done: Promise<void>;
}

interface ClusterInputs {
  readonly paths: Paths;
  readonly environment: Environment;
  readonly log: Log;
  readonly manager: ServiceManager;
  readonly stop: AbortSignal;
  /** Restarts this part and the daemon within the same process. */
  readonly again: () => void;
}

/** The share of a role's lease that a call may take, so that a hanging voter can be skipped in time. */
const ROLE_CALL = 0.15;
/** Writes to the registry and commands can wait longer than reads of the members. */
const CALL_MS = 5_000;

/**
 * All parts of a node, in the order in which data passes them. Parts that need each other use functions, since the
 * later one does not exist yet.
 */
export async function startCluster(inputs: ClusterInputs): Promise<ClusterPart> {
  const { paths, log, manager, stop, again } = inputs;
  const store = createStore<Resources>();
  const units = unitsFor(paths, inputs.environment);
  const events = await createEvents({ paths, clock });
  const news = createNews(store, events, stop);
  const keys = await createKeyHolder(paths.state, clock.wallClock);
  let joins = await loadJoins(paths.state);
  let keyChanges: KeyChanges | undefined;
  let departure: Departure | undefined;
  let engine: Engine | undefined;

  const discovery = createDiscovery({
    paths,
    log,
    silent: () => departure?.reason() !== undefined,
    moreJoins: () => joins,
    graceMs: () => 2 * pace().answerMs,
    onRefusal: news.view,
  });
  const gossip = gossipService({
    units,
    paths,
    log,
    slack: () => slackOf(store.get('timers')),
    onRefusal: (address, reason) => discovery.refusals.record(address, 'gossip', reason),
    refused: () => new Set(store.get('registry')?.evicted ?? []),
  });
  const mesh = createMesh({
    paths,
    units,
    services: installed(ROLES),
    portsOf: (settings) => portTable(settings, installed(WORKLOADS)),
    otherRanges: (settings) => WORKLOADS.flatMap(({ ranges }) => ranges?.(settings) ?? []),
  });
  const consensus = createConsensus({
    paths,
    log,
    units,
    channel: discovery.channel,
    mayRestart: () => keyChanges?.mayRestart() ?? false,
    isWaiting: () => keyChanges?.isWaiting() ?? false,
    past: discovery.past,
    isUsed: () => isAnyUsed(installed(WORKLOADS), paths),
  });
  const pace = () => stepOf(store.get('timers')?.step ?? USUAL);
  const callMs = () => Math.max(CALL_MS, pace().callMs);
  const client = createClusterClient(() => store.get('consensus'), callMs);
  const ofRoles = (): Resources['consensus'] | undefined => {
    const now = store.get('consensus');
    return roles.isIn(now?.genesis?.uuid) ? now : undefined;
  };
  const states = createReplicas({
    ...{ paths, channel: discovery.channel, get: store.get, log },
    client: createClusterClient(ofRoles, callMs),
  });
  const found = () => engine?.conditions() ?? [];
  const shared = await createClusterSettings({
    ...{ state: paths.state, etcd: client, channel: discovery.channel },
    ...{ events, get: store.get, conditions: found, onWanted: news.inputs },
  });
  const nodeWorkloads = installed(NODE_WORKLOADS);
  // Also those that this image lacks: the asker would wait for a node that does not answer.
  const ask = askNodes(discovery.channel, store, NODE_WORKLOADS, paths);
  const roleCallMs = () => (store.get('timers')?.leaseSeconds ?? pace().leaseSeconds) * 1_000 * ROLE_CALL;
  const sharedWatch = createSharedWatch();
  const roles = createRoles({
    states,
    client: { ...createClusterClient(ofRoles, roleCallMs), watch: sharedWatch.watch },
    units,
    addresses: {
      hold: mesh.holdAddress,
      release: mesh.releaseAddress,
      listHeld: mesh.listHeld,
    },
    guard: createGuard(manager.setWatchdog),
    selfArgv: processes.selfArgv(),
    paths,
    log,
    view: store,
    ask,
    isDraining: (): boolean => (every.isDraining() && !services.needsRoles()) || shared.isBehind(),
    isRestarting: () => stop.reason === RESTART_SIGNAL,
    roles: installed(ROLES),
  });
  const accounts = createAccounts(paths, SESSIONS);
  const keep = createKeep(client);
  const quorumMs = () => quorumMsOf(pace());
  const context: ServiceContext = {
    ...{ paths, log, ask, units, again, quorumMs, get: store.get, channel: discovery.channel },
    etcd: createRetryingClient(client, quorumMs),
    members: () => snapshot.view().members,
    drain: () => every.drain(stop),
  };
  const services = startServices(context);
  const self = () => {
    const identity = store.get('facts')?.identity;
    return identity === undefined || identity instanceof AgentError ? undefined : identity.id;
  };
  const every = createEvery({
    units,
    selfArgv: processes.selfArgv(),
    paths,
    log,
    ...{ workloads: nodeWorkloads, ask, keep, holdsBack: services.holdsBack },
  });
  keyChanges = createKeyChanges({
    state: paths.state,
    keys,
    etcd: client,
    discovery,
    gossip,
    consensus,
    self,
    tellWorkloads: createKeyNews(installed(WORKLOADS), clock.monotonicMs),
    get: store.get,
    awaitsSecret: (held) => awaitsSecret(store, held),
    clusterName: () => store.get('facts')?.settings.settings?.cluster.name ?? '',
    events,
    log,
    now: clock.monotonicMs,
    wallClock: clock.wallClock,
    random: Math.random,
    randomBytes,
  });
  departure = await createDeparture({
    state: paths.state,
    log,
    retire: async () => {
      const name = ownCardOf(store)?.name;
      if (name !== undefined) await services.retireNode(name);
      await every.leave(stop);
    },
    resignRoles: roles.resignAll,
    workloads: every,
    leaveConsensus: () => consensus.leave().then(() => {}),
    leaveGossip: gossip.leave,
  });
  const eviction = createEviction(discovery.channel);
  const halted = (): HaltReason | undefined =>
    discovery.clones.isClone() ? { code: 'identity.duplicate' } : (departure.reason() ?? eviction.reason());
  const snapshot = createSnapshots({
    store,
    events,
    refusals: discovery.refusals.list,
    notes: () => [...shared.lines().map((text) => ({ topic: 'settings', text })), ...services.notes()],
    found,
    halted,
  });
  const controllers = [
    haltController({
      units,
      tearDownMesh: mesh.tearDown,
      resignRoles: roles.resignAll,
      stopWorkloads: every.stopAll,
      log,
      reason: halted,
      again,
    }),
    clusterKeyController(keys),
    ...discovery.controllers,
    ...keyChanges.controllers,
    eviction.controller,
    gossip.controller,
    ...mesh.controllers,
    createTimers({ client, paths, log }),
    createClocks(client),
    createTime({ paths, isHalted: () => halted() !== undefined }),
    consensus.controller,
    createRegistry({ client, log, shared: sharedWatch }),
    shared.controller,
    createCore({ ...context, etcd: client, keys, events, states, workloads: installed(WORKLOADS) }),
    createRelay(WORKLOADS),
    createFirstAccounts({ ...services, etcd: client, systemAccounts: paths.systemAccounts, log }),
    accounts.controller,
    roles,
    every,
    ...services.controllers,
    createMetrics({ text: snapshot.metrics }),
    observeController({
      ...{ events, snapshot: snapshot.observed },
      subscribe: (changed) => news.follow({ inputs: () => {}, conditions: changed, view: changed }),
    }),
  ];
  const joinsChanged = (addresses: readonly string[]) => {
    joins = addresses;
  };
  const core: CoreContext = {
    ...{ ...context, ...services, consensus, keys, departure, joinsChanged, again, self },
    roles: ROLES.map(({ name }) => name),
    now: clock.wallClock,
    askSettings: shared.ask,
    forceLeave: gossip.evict,
    confirmations: createConfirmations({ channel: discovery.channel, get: store.get, here: accounts }),
    mayChangeOwn: createChangeLimit(clock.monotonicMs),
  };
  const operations = [
    ...CORE_OPERATIONS.map((operation) => routeOf(operation, core)),
    ...services.routes,
  ].map((route) =>
    afterChange(route, () => {
      engine?.checkHalt();
      news.inputs();
    }),
  );
  const giveUp = (reason: string) => {
    log.error('exiting because a part of the agent hangs; systemd restarts it', { reason });
    processes.endNow(EXIT_CODES.internal.code);
  };
  engine = runControllers({
    controllers,
    store,
    log,
    stop,
    halted: () => halted() !== undefined,
    giveUp,
    onConditions: news.conditions,
  });
  return {
    takeFacts: (facts) => void store.set('facts', facts),
    settings: shared.wanted,
    conditions: snapshot.conditions,
    view: snapshot.view,
    follow: news.follow,
    api: {
      ...{ operations, events, metrics: snapshot.metrics, targets: snapshot.targets },
      graph: () => graphText(controllers),
    },
    done: engine.done.finally(() => stop.reason === AGAIN && states.close()),
  };
}
