import type { StepName } from '../../base/config/settings.ts';
import { stepOf, USUAL } from '../../base/config/steps.ts';
import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { OwnPast } from '../discovery/own-past.ts';
import type { UnitState, Units } from '../engine/units.ts';
import { createEtcdClient } from '../etcd/client.ts';
import { tlsFromFiles } from '../etcd/tls-files.ts';
import type { EtcdClient, Txn } from '../etcd/types.ts';
import type { Keeper } from '../genesis/durable.ts';
import { holdsData, setAside } from './data.ts';
import { carriersHere } from './endpoints.ts';
import type { JoiningStep } from './joining.ts';
import { GENESIS_KEY, uuidIn, wishKey } from './keys.ts';
import { createLeaderDuties } from './leader-duties.ts';
import { createLocalEtcd, type LocalEtcd, markOf, type Wish } from './local-etcd.ts';
import { keepsSnapshots } from './maintenance.ts';
import type { MemberInputs } from './member-inputs.ts';
import { type ClusterLook, endpointsOf, lookAtCluster } from './member-status.ts';
import {
  beginPass,
  type Greeting,
  isReady,
  type MemberAction,
  type MemberState,
  NEW_MEMBER,
  type ReadyInputs,
  stepMember,
  whomToAsk,
  wishOf,
} from './member-step.ts';
import type { MembershipStep } from './membership.ts';
import { lookAtPast } from './old-data.ts';
import { pin } from './pin.ts';
import { createSnapshotKeeper, type SnapshotKeeper } from './snapshot-keeper.ts';
import { isUntouched } from './untouched.ts';

/** This node as a member or client of its cluster's etcd: carries out the decisions of member-step.ts. */
export interface Member {
  readonly client: EtcdClient;
  readonly etcd: LocalEtcd;
  readonly snapshots: SnapshotKeeper;
  /** One look and at most one step. */
  pass(inputs: MemberInputs): Promise<MemberView>;
  /** Only agents have written to the cluster, and it has no other member. */
  isEmpty(): Promise<boolean>;
  /** No other node that is here carries our genesis. */
  isAlone(): boolean;
  /** See {@link import('./consensus.ts').ConsensusPart}. */
  hasApplied(caKeys: readonly Uint8Array[]): boolean;
}

export interface MemberView {
  readonly unit: UnitState;
  readonly joining: JoiningStep;
  readonly look: ClusterLook;
  /** What etcd here serves with, once that is as it should be. */
  readonly timers?: StepName | undefined;
  readonly alarms: readonly string[];
  readonly membership?: MembershipStep | undefined;
  /** Monotonic ms since when no majority answers. */
  readonly quorumLostMs?: number | undefined;
  /** A majority of this cluster has answered since the agent started. */
  readonly hadQuorum?: boolean | undefined;
}

interface MemberDeps {
  readonly paths: Paths;
  readonly units: Units;
  readonly log: Log;
  readonly keeper: Keeper;
  readonly mayRestart?: (() => boolean) | undefined;
  readonly past?: OwnPast | undefined;
}

const ALARMS_MS = 15_000;
const MARK_OPEN: Txn = {
  compare: [{ key: KEYS.admission, target: 'create', value: '0' }],
  success: [{ kind: 'put', key: KEYS.admission, value: JSON.stringify({ closed: false, seeds: [] }) }],
};

export function createMember({ paths, units, log, keeper, mayRestart, past }: MemberDeps): Member {
  const etcd = createLocalEtcd(paths, units);
  let state = NEW_MEMBER;
  let endpoints: readonly string[] = [];
  /** Ids of the other nodes of our cluster that are here. */
  let companions: readonly string[] = [];
  let callMs = stepOf(USUAL).callMs;
  const client = createEtcdClient({
    endpoints: () => endpoints,
    tls: tlsFromFiles(() => etcd.tls),
    timeoutMs: () => callMs,
    clusterId: () => keeper.now().clusterId,
  });
  const duties = createLeaderDuties(client, log);
  const snapshots = createSnapshotKeeper(client, paths.state, log);

  async function look(inputs: MemberInputs, unit: UnitState): Promise<ClusterLook> {
    const asked = whomToAsk(state, inputs, keeper.now(), unit);
    endpoints = asked.endpoints;
    if (keeper.now().genesis === undefined || (endpoints.length === 0 && !asked.local)) return state.look;
    const seen = await lookAtCluster(client, asked.local, endpoints, state.look);
    await pin(client, keeper, seen, inputs.self).catch((error) => expected(error, 'etcd.'));
    return seen;
  }

  /** The duties of a member whose etcd answers. */
  async function serve(inputs: ReadyInputs): Promise<MembershipStep | undefined> {
    const { local, members, status } = state.look;
    if (!local || members === undefined || status === undefined) return undefined;
    if (inputs.nowMs - state.alarmsMs >= ALARMS_MS) {
      state = { ...state, alarmsMs: inputs.nowMs };
      const alarms = await client.alarms();
      state = { ...state, alarms: [...new Set(alarms.map(({ alarm }) => alarm))] };
    }
    return duties.pass(state.look, inputs, keeper.now());
  }

  return {
    client,
    etcd,
    snapshots,
    isAlone: () => companions.length === 0,
    hasApplied: (caKeys) => state.appliedKeys === markOf(caKeys),
    async isEmpty() {
      if ((state.look.members ?? state.look.remembered).length !== 1) return false;
      return isUntouched(client).catch((error) => expected(error, 'etcd.') ?? false);
    },
    async pass(inputs) {
      const { self, caKeys, nowMs } = inputs;
      callMs = stepOf(inputs.timers.step).callMs;
      const { cluster } = state;
      state = beginPass(state, keeper.now());
      if (state.cluster !== cluster) duties.rest();
      companions = carriersHere(inputs, keeper.now().genesis?.uuid);
      const unit = await etcd.observe();
      if (!isReady(inputs)) return viewOf(state, unit, { kind: 'wait' });
      await etcd.certify(caKeys, self, inputs.mesh.address);
      const seen = await look(inputs, unit);
      const hasData = await holdsData(paths.state);
      const wish = wishOf(inputs, keeper.now());
      const step = stepMember(state, inputs, {
        look: seen,
        unit,
        hasData,
        past: await lookAtPast(keeper, past, hasData && unit.state !== 'running'),
        outdated: await etcd.isOutdated(wish, unit),
        mayRestart: mayRestart?.() === true,
        wallClock: clock.wallClock(),
        durable: keeper.now(),
      });
      state = step.state;
      for (const action of step.actions)
        await carryOut(action, wish, nowMs, { client, etcd, keeper, log, paths });
      if (step.greeting) state = { ...state, greeted: await greet(client, step.greeting, self) };
      const members = state.look.members ?? [];
      const keeps = !inputs.isRelayed && keepsSnapshots(self, members, [self, ...companions]);
      await snapshots.look(keeps, endpointsOf(members), nowMs);
      const membership = await serve(inputs).catch(refused);
      return viewOf(state, unit, step.joining, membership);
    },
  };

  /** The cluster changed under us; the next pass looks again. */
  function refused(error: unknown): MembershipStep {
    expected(error, 'etcd.');
    log.debug('cluster maintenance failed', { reason: String(error) });
    return { kind: 'wait', for: 'the cluster to answer' };
  }
}

function viewOf(
  { look, alarms, quorumLostMs, hadQuorum, timers }: MemberState,
  unit: UnitState,
  joining: JoiningStep,
  membership?: MembershipStep,
): MemberView {
  const servesWith = unit.state === 'running' ? timers : undefined;
  return { unit, joining, look, alarms, timers: servesWith, membership, quorumLostMs, hadQuorum };
}

interface Executor extends Pick<MemberDeps, 'keeper' | 'log' | 'paths'> {
  readonly client: EtcdClient;
  readonly etcd: LocalEtcd;
}

async function carryOut(
  action: MemberAction,
  wish: Wish,
  nowMs: number,
  { client, etcd, keeper, log, paths }: Executor,
): Promise<void> {
  if (action.kind === 'set-aside') {
    await etcd.stop();
    const to = await setAside(paths.state, keeper.now().staleData ? undefined : log);
    if (to !== undefined) log.warning('moved etcd data aside', { why: action.why, to });
    await keeper.change((durable) => ({ ...durable, staleData: undefined }));
  } else if (action.kind === 'start') {
    await etcd.start({ ...wish, members: action.members, state: action.state }, nowMs);
  } else if (action.kind === 'report-lost') {
    await client.put(wishKey('lost', wish.nodeId), '');
  } else if (action.kind === 'note-start') {
    await keeper.change((durable) => ({ ...durable, started: true }));
  } else {
    log.info('restarting etcd with new settings');
    await etcd.stop();
  }
}

/** @returns whether the cluster has it now */
async function greet(client: EtcdClient, { founded, stays }: Greeting, self: string): Promise<boolean> {
  try {
    if (founded !== undefined) {
      const [kv] = (await client.range(GENESIS_KEY)).kvs;
      // Without this record, `evict` keeps the key, as operators of older clusters expect.
      if (kv === undefined) await client.txn(MARK_OPEN);
      if (uuidIn(kv?.value ?? '') !== founded.uuid) await client.put(GENESIS_KEY, JSON.stringify(founded));
    }
    if (stays) await client.delete(wishKey('leaving', self));
    return true;
  } catch (error) {
    expected(error, 'etcd.');
    return false;
  }
}
