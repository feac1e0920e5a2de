import type { StepName } from '../../base/config/settings.ts';
import type { Genesis } from '../../base/records/card.ts';
import type { PastState } from '../discovery/own-past.ts';
import type { Mesh } from '../engine/resources.ts';
import type { UnitState } from '../engine/units.ts';
import { clientUrlOf, peerUrlOf } from '../etcd/config.ts';
import type { Durable } from '../genesis/durable.ts';
import { idBehind, otherEndpoints, reachable } from './endpoints.ts';
import { type JoiningStep, mayBegin, ownMember, planJoining } from './joining.ts';
import { markOf, type Wish } from './local-etcd.ts';
import type { MemberInputs } from './member-inputs.ts';
import { type ClusterLook, NOTHING_SEEN } from './member-status.ts';
import { isTurn, sparesVoter } from './restart-slot.ts';

/**
 * What a node decides about its own etcd and its place in the cluster, without effects. A pass of member.ts asks
 * {@link whomToAsk}, looks at the cluster, and carries out the actions of {@link stepMember}.
 */

/** Before the mesh has an address and there is a key for certificates, etcd cannot run here. */
export type ReadyInputs = MemberInputs & { readonly mesh: Mesh & { readonly address: string } };

/** What a node remembers of its cluster from one pass to the next. Times are monotonic ms. */
export interface MemberState {
  /** Names the cluster that the rest is about. */
  readonly cluster?: string | undefined;
  readonly look: ClusterLook;
  /** Looks in a row without the answer of a majority; 0 while one answers. */
  readonly looksInVain: number;
  /** Since when the members do not name this node. */
  readonly absentSinceMs?: number | undefined;
  /** Since when no majority answers. */
  readonly quorumLostMs?: number | undefined;
  /** A majority of this cluster has answered since the agent started. */
  readonly hadQuorum?: boolean | undefined;
  /** The cluster has our {@link Greeting}. */
  readonly greeted: boolean;
  readonly alarms: readonly string[];
  /** When the alarms were last read. */
  readonly alarmsMs: number;
  /** The CA keys that are in use here, see {@link markOf}. */
  readonly appliedKeys: string;
  /** What etcd here serves with, once that is as it should be. */
  readonly timers?: StepName | undefined;
}

/** What a pass has found out. */
export interface MemberSeen {
  readonly durable: Durable;
  readonly unit: UnitState;
  /** etcd has data on this disk. */
  readonly hasData: boolean;
  readonly past: PastState;
  readonly look: ClusterLook;
  /** etcd runs with other settings than it should. */
  readonly outdated: boolean;
  /** It may restart at once: somebody already controls the order. */
  readonly mayRestart: boolean;
  /** By which voters that need a restart take turns. */
  readonly wallClock: Date;
}

export type MemberAction =
  | Extract<JoiningStep, { readonly kind: 'start' | 'set-aside' | 'report-lost' }>
  /** Note on the disk that etcd has run here for this genesis. */
  | { readonly kind: 'note-start' }
  /** Stop etcd: the next pass starts it with new settings. */
  | { readonly kind: 'restart' };

/** What a member tells its cluster once. */
export interface Greeting {
  /** From the founder: the genesis. */
  readonly founded?: Genesis | undefined;
  /** A wish to leave, of an earlier time, is over. */
  readonly stays: boolean;
}

interface MemberStep {
  readonly state: MemberState;
  readonly joining: JoiningStep;
  /** In this order. */
  readonly actions: readonly MemberAction[];
  readonly greeting?: Greeting | undefined;
}

const UNKNOWN = {
  look: NOTHING_SEEN,
  greeted: false,
  absentSinceMs: undefined,
  quorumLostMs: undefined,
  hadQuorum: false,
  alarms: [],
};

export const NEW_MEMBER: MemberState = {
  ...UNKNOWN,
  looksInVain: 0,
  alarmsMs: Number.NEGATIVE_INFINITY,
  appliedKeys: '',
};

/** The state at the start of a pass: what was seen of another cluster does not count. Pure. */
export function beginPass(before: MemberState, durable: Durable): MemberState {
  const { genesis } = durable;
  // Before the agreement no voter could answer: the time starts now.
  const cluster = genesis && `${genesis.uuid} ${mayBegin(durable)}`;
  const state = cluster === before.cluster ? before : { ...before, ...UNKNOWN, cluster };
  return { ...state, looksInVain: state.look.members === undefined ? state.looksInVain + 1 : 0 };
}

/**
 * The members to ask. Pure.
 *
 * @returns `local`: the endpoint of etcd here, when it runs for our cluster
 */
export function whomToAsk(
  { look, looksInVain }: MemberState,
  inputs: MemberInputs,
  { genesis, staleData, voters }: Durable,
  unit: UnitState,
): { readonly local: string | undefined; readonly endpoints: readonly string[] } {
  const { self } = inputs;
  const remembered = look.members ?? look.remembered;
  const others = otherEndpoints(inputs, remembered, genesis?.uuid, looksInVain, voters);
  if (inputs.isRelayed || (look.members !== undefined && unit.state !== 'running'))
    return { local: undefined, endpoints: reachable(others, inputs) };
  // An etcd of a cluster that this node has left answers for that cluster until its data is set aside.
  if (unit.state !== 'running' || staleData) return { local: undefined, endpoints: others };
  const votes = remembered.some(({ name, learner }) => name === self && !learner);
  const local = localUrlOf(inputs);
  return { local, endpoints: votes || genesis?.founder === self ? [local, ...others] : others };
}

/** What to do after a look at the cluster, and what to remember. Pure. */
export function stepMember(before: MemberState, inputs: ReadyInputs, seen: MemberSeen): MemberStep {
  const { durable, unit, hasData, past } = seen;
  const looked = afterLook(before, inputs, seen);
  const planned = planJoining({
    durable,
    self: inputs.self,
    ownPeerUrl: peerUrlHere(inputs),
    hasData,
    past,
    unit: unit.state,
    members: looked.look.members,
    idOf: (url) => idBehind(inputs, url),
    absentSinceMs: looked.absentSinceMs,
    nowMs: inputs.nowMs,
  });
  const joining: JoiningStep = inputs.isRelayed && planned.kind === 'start' ? { kind: 'client' } : planned;
  const { state, actions } = carryOn(looked, joining, inputs, seen);
  return { state, joining, actions, greeting: greetingOf(state, inputs, durable) };
}

function afterLook(before: MemberState, inputs: ReadyInputs, { durable, look }: MemberSeen): MemberState {
  const { nowMs, self } = inputs;
  // Before the cluster is known by its id, the answers may be of another one.
  const members = durable.clusterId === undefined ? undefined : look.members;
  const state = { ...before, look: { ...look, members } };
  if (members === undefined) {
    const quorumLostMs = durable.genesis && (before.quorumLostMs ?? nowMs);
    return { ...state, quorumLostMs, absentSinceMs: undefined };
  }
  const absent = ownMember(members, self, peerUrlHere(inputs)) === undefined;
  const absentSinceMs = absent ? (before.absentSinceMs ?? nowMs) : undefined;
  return { ...state, quorumLostMs: undefined, hadQuorum: true, absentSinceMs };
}

function carryOn(
  state: MemberState,
  joining: JoiningStep,
  inputs: ReadyInputs,
  seen: MemberSeen,
): Omit<MemberStep, 'joining'> {
  switch (joining.kind) {
    case 'set-aside':
      return { state: { ...state, look: NOTHING_SEEN }, actions: [joining] };
    case 'start':
    case 'report-lost':
      return { state, actions: [joining] };
    case 'client':
      return { state: { ...state, appliedKeys: markOf(inputs.caKeys) }, actions: [] };
    case 'run':
      return inputs.isRelayed ? { state, actions: [] } : whileRunning(state, inputs, seen);
    default:
      return { state, actions: [] };
  }
}

function whileRunning(
  state: MemberState,
  { self, timers, caKeys, gossip }: ReadyInputs,
  { durable, outdated, mayRestart, wallClock }: MemberSeen,
): Omit<MemberStep, 'joining'> {
  const { local, status, members } = state.look;
  const began = local && status?.leader !== '0' && !durable.started;
  const actions: MemberAction[] = began ? [{ kind: 'note-start' }] : [];
  if (!outdated) {
    const serves = local && members !== undefined;
    const applied = { appliedKeys: markOf(caKeys), timers: timers.etcd };
    return { state: serves ? { ...state, ...applied } : state, actions };
  }
  const failed = new Set(gossip?.members.filter(({ status: is }) => is === 'failed').map(({ id }) => id));
  // Without a quorum there is none to lose.
  const isSpared = members === undefined || sparesVoter(self, members, failed);
  const isOurTurn = timers.turn || isTurn(self, members, wallClock, timers.step);
  if (!mayRestart && !(isOurTurn && isSpared)) return { state, actions };
  return { state: { ...state, timers: undefined }, actions: [...actions, { kind: 'restart' }] };
}

function greetingOf(
  { greeted, look }: MemberState,
  { self, leaving }: ReadyInputs,
  { genesis }: Durable,
): Greeting | undefined {
  if (greeted || genesis === undefined || look.members === undefined) return undefined;
  return { founded: genesis.founder === self && look.local ? genesis : undefined, stays: !leaving };
}

export function isReady(inputs: MemberInputs): inputs is ReadyInputs {
  const { mesh, caKeys } = inputs;
  return mesh?.ready === true && mesh.address !== undefined && caKeys.length > 0;
}

/** How etcd should run here, with the data that it has. Pure. */
export function wishOf(inputs: ReadyInputs, { genesis }: Durable): Wish {
  const { self, settings, mesh, timers } = inputs;
  return {
    nodeId: self,
    meshAddress: mesh.address,
    peerPort: settings.consensus.peer_port,
    clientPort: settings.consensus.client_port,
    members: { [self]: peerUrlHere(inputs) },
    state: 'existing',
    token: genesis?.uuid ?? '',
    timers: timers.etcd,
  };
}

/** Where other members reach etcd here. */
export function peerUrlHere({ mesh, settings }: ReadyInputs): string {
  return peerUrlOf(mesh.address, settings.consensus.peer_port);
}

export function localUrlOf({ settings }: Pick<MemberInputs, 'settings'>): string {
  return clientUrlOf('127.0.0.1', settings.consensus.client_port);
}
