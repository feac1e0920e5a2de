import { randomBytes } from 'node:crypto';
import { boottime, clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller, Outcome, View } from '../../cluster/engine/controller.ts';
import type { Resources, RoleState } from '../../cluster/engine/resources.ts';
import type { Units } from '../../cluster/engine/units.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import type { SharedWatch } from '../../cluster/registry/shared-watch.ts';
import type { Obstacle, Role, RoleContext } from '../contract/workload.ts';
import { createAges } from './ages.ts';
import { createAnswers } from './answers.ts';
import { type ClusterFacts, clusterFactsOf, RESIGNED_ENDED_BY } from './cluster-facts.ts';
import { settled, type Time, withDeadline } from './deadline.ts';
import { createEffects } from './effects.ts';
import type { Guard } from './guard.ts';
import { createHandover } from './handover.ts';
import type { ServiceAddresses } from './role-lease.ts';
import { createRoleWatch, type RoleWatch } from './role-watch.ts';
import type { StateKeepers } from './state-keeper.ts';
import { followRoles } from './watch.ts';

interface RolesDeps {
  /** Of the whole cluster, see `createClusterClient`. */
  readonly client: Pick<EtcdClient, 'txn' | 'range'> & Pick<SharedWatch, 'watch'>;
  readonly units: Units;
  readonly addresses: ServiceAddresses;
  readonly guard?: Guard;
  /** For roles with a state. */
  readonly states?: StateKeepers;
  /** How this program starts itself: `['/usr/bin/node-agent']`, absolute path first. */
  readonly selfArgv: readonly [string, ...string[]];
  readonly paths: Paths;
  readonly log: Log;
  readonly view: Pick<View, 'get'>;
  readonly ask: RoleContext['ask'];
  /** The machine is about to shut down: systemd would start no unit of a role. */
  readonly isDraining?: () => boolean;
  /** The agent is stopping, and will be started again at once. */
  readonly isRestarting?: () => boolean;
  readonly roles: readonly Role[];
  readonly time?: Time;
}

interface RolesController extends Controller {
  /** Release every role cleanly, and take none until the agent restarts: before a node leaves. */
  resignAll(reason: string): Promise<void>;
  /**
   * Whether roles may write to the cluster with this UUID. After a change of the cluster they may not, until all have
   * ended: a fence is a revision, and the holder in the other cluster may have the same one.
   */
  isIn(cluster: string | undefined): boolean;
}

/** systemd ends the agent and its roles 20 s after it asked: see `image-layers/agent/`. */
const CLOSE_MS = 15_000;
const INPUTS: Controller['inputs'] = [
  'facts',
  'timers',
  'consensus',
  'registry',
  'core',
  'mesh',
  'gossip',
  'cards',
  'ownCard',
  'workloads',
];
const REPLICA_MS = 2_000;
const REAL_TIME: Time = { nowMs: boottime.sinceBootMs, pause: clock.pause };

/** Elects one holder for each role, and runs what is held here; see `lease.ts` for the rules. */
export function createRoles(deps: RolesDeps): RolesController {
  const { client, log, roles, time = REAL_TIME } = deps;
  const instance = randomBytes(12).toString('hex');
  const stop = new AbortController();
  let watches: readonly RoleWatch[] | undefined;
  let following: Promise<void> | undefined;
  let resigned: Obstacle | undefined;
  /** UUID of the cluster in which the roles were taken. */
  let heldIn: string | undefined;
  const handover = createHandover(deps, () => stopAll(deps, roles, time));
  let slack = 1;
  const ages = createAges<RoleState>(({ role }) => role);
  let nudge = () => {};

  const keeperOf = (role: Role) => deps.states?.keeperOf(role);

  const watchesFor = (clusterFacts: ClusterFacts): readonly RoleWatch[] =>
    roles.map((role) =>
      createRoleWatch({
        role,
        clusterFacts,
        instance,
        client,
        time,
        log,
        effects: (address) => createEffects({ ...deps, role, address, time, keeper: keeperOf(role) }),
        expect: keeperOf(role)?.expect,
        changed: () => nudge(),
      }),
    );

  const answer = createAnswers({ client, time, failed: () => nudge() });

  const resignAll = async (reason: string): Promise<void> => {
    resigned = { reason, endedBy: RESIGNED_ENDED_BY };
    const longestMs = Math.max(5_000, ...roles.map(({ stopMs }) => stopMs ?? 0)) * slack + 3_000;
    const all = Promise.all([
      handover.abandon(),
      ...(watches ?? []).map((watch) => watch.roleHold.resign(reason)),
    ]);
    await settled(withDeadline(all, longestMs, time));
  };

  return {
    name: 'roles',
    inputs: INPUTS,
    outputs: ['roles'],
    async reconcile(view: View): Promise<Outcome> {
      nudge = view.nudge;
      await handover.begin();
      const { uuid } = view.get('consensus')?.genesis ?? {};
      if ((watches ?? []).every(({ roleHold }) => roleHold.state === 'idle')) heldIn = uuid;
      const clusterFacts = clusterFactsOf(view, resigned ?? (heldIn === uuid ? undefined : OTHER_CLUSTER));
      const unset = unsetIn(view, roles);
      const isShown = ({ role }: RoleState) => !unset.includes(role);
      if (clusterFacts === undefined) {
        // A node without identity or settings must not hold a role.
        for (const watch of watches ?? []) void watch.roleHold.resign('this node is no longer ready');
        return { outputs: { roles: ages(unwanted(roles).filter(isShown), clock.monotonicMs()) } };
      }
      slack = clusterFacts.slack;
      if (clusterFacts.reachable) {
        watches ??= watchesFor(clusterFacts);
        following ??= followRoles(
          client,
          roles.map(({ name }) => name),
          time,
          stop.signal,
          (name, key) => watches?.find((watch) => watch.role.name === name)?.see(key),
          log,
        );
      }
      if (clusterFacts.may === true && watches !== undefined) await handover.resume(watches, uuid);
      const forIdle = deps.isDraining?.() ? { ...clusterFacts, may: SHUTS_DOWN } : clusterFacts;
      const results = (watches ?? []).map((watch) =>
        unset.includes(watch.role.name)
          ? watch.decide({ ...clusterFacts, may: UNSET })
          : watch.decide(watch.roleHold.state === 'idle' ? forIdle : clusterFacts),
      );
      for (const [index, { name }] of roles.entries()) {
        answer(name, clusterFacts.moves[name], results[index]?.answer);
      }
      return outcomeOf(roles, clusterFacts, results, deps.states, (states) =>
        ages(states.filter(isShown), clock.monotonicMs()),
      );
    },
    resignAll,
    isIn: (cluster) => cluster === heldIn,
    close: async () => {
      const goesOn = resigned === undefined && deps.isRestarting?.();
      const ending = goesOn ? handover.leave(watches ?? [], heldIn) : resignAll('the agent is stopping');
      await settled(withDeadline(ending, CLOSE_MS, time));
      stop.abort();
      if (following !== undefined) await settled(withDeadline(following, 2_000, time));
    },
  };
}

/** Without a look at who holds them: they may be elsewhere by now. */
async function stopAll(deps: RolesDeps, roles: readonly Role[], time: Time): Promise<void> {
  await Promise.all((await deps.addresses.listHeld()).map((ip) => deps.addresses.release(ip)));
  for (const role of roles) {
    await createEffects({ ...deps, role, address: undefined, time }).stop(0);
  }
}

function outcomeOf(
  roles: readonly Role[],
  clusterFacts: ClusterFacts,
  results: readonly ReturnType<RoleWatch['decide']>[],
  keepers: StateKeepers | undefined,
  withAges: (states: readonly RoleState[]) => Resources['roles'],
): Outcome {
  const states = roles.map((role, index) =>
    stateOf(role, clusterFacts, results[index]?.state, keepers?.keeperOf(role)?.state()),
  );
  const kept = roles.flatMap((role) => keepers?.keeperOf(role)?.conditions() ?? []);
  const told = roles.flatMap((role, index) =>
    results[index]?.state.state === 'holding' ? (role.conditions?.() ?? []) : [],
  );
  // The numbers of a state change all the time.
  const longestMs = states.some(({ replica }) => replica !== undefined) ? REPLICA_MS : 30_000;
  return {
    outputs: { roles: withAges(states) },
    conditions: [...results.flatMap(({ conditions }) => conditions), ...kept, ...told],
    // The end of a lease is a deadline, and whole seconds would be coalesced.
    againMs: Math.min(...results.map(({ againMs }) => againMs + 1), longestMs),
  };
}

/** What this node decided, with the holder from the registry or, on the holder, the state of the copies. */
function stateOf(
  role: Role,
  clusterFacts: ClusterFacts,
  decided: RoleState | undefined,
  replica: RoleState['replica'],
): RoleState {
  const holder = clusterFacts.holders.find((entry) => entry.role === role.name);
  const own = decided ?? { role: role.name, state: 'waiting', ...clusterFacts.why };
  const elsewhere = holder && { holder: holder.id, fence: holder.fence, address: holder.address };
  if (own.holder === undefined) return { ...elsewhere, ...own };
  return replica === undefined ? own : { ...own, replica };
}

/** Names of the roles that the settings do not ask for. */
function unsetIn(view: View, roles: readonly Role[]): readonly string[] {
  const settings = view.get('facts')?.settings.settings;
  return roles
    .filter(({ isWanted }) => isWanted && !(settings && isWanted(settings)))
    .map(({ name }) => name);
}

const UNSET: Obstacle = {
  reason: "not configured in this node's settings",
  endedBy: 'no action needed; to run it here, change the settings',
};
const SHUTS_DOWN: Obstacle = {
  reason: 'this node is starting, shutting down or being upgraded',
  endedBy: 'no action needed',
};
const OTHER_CLUSTER: Obstacle = {
  reason: 'this node is stopping the roles of its former cluster',
  endedBy: 'no action needed',
};

function unwanted(roles: readonly Role[]): readonly RoleState[] {
  return roles.map(({ name }) => ({ role: name, state: 'unwanted' }));
}
