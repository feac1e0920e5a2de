import type { RoleState } from '../../cluster/engine/resources.ts';
import type { Move } from '../../cluster/registry/registry.ts';
import type { Obstacle } from '../contract/workload.ts';
import { freeFromMs, type KeyObservation, type LeaseTiming, type SeenKey } from './lease.ts';
import type { HoldState } from './role-hold-state.ts';

export interface Situation {
  readonly me: string;
  /** Whether this node may run the role, as far as it knows. */
  readonly may: true | Obstacle;
  /** etcd answers; without it a holder continues until its lease ends, and no other node starts. */
  readonly quorum: boolean;
  readonly roleHold: HoldState['state'];
  readonly observation: KeyObservation | undefined;
  readonly turnMs: number;
  /** Of our hold. */
  readonly fence?: string | undefined;
  /** An operator moves the role to a node, which has accepted or not yet. */
  readonly move?: (Pick<Move, 'to' | 'revision'> & { readonly isAccepted: boolean }) | undefined;
  /** A role that failed here is left to others until then. */
  readonly backoffUntilMs: number;
  readonly lastFault: string | undefined;
  readonly lastTryMs: number;
  /** It released the role: it leaves it to others until then, unless an operator wants it here. */
  readonly restUntilMs: number;
  readonly timing: LeaseTiming;
}

export interface Decision {
  readonly act: 'none' | 'take' | 'resign';
  /** For `take`: the key of a holder that has been silent for its whole lease. */
  readonly silent?: SeenKey | undefined;
  /** Decide again then. */
  readonly atMs?: number | undefined;
  readonly state: RoleState['state'];
  readonly reason?: string | undefined;
  /** What would end the reason. */
  readonly endedBy?: string | undefined;
}

/** An attempt that failed is not repeated sooner: the key is there, or etcd does not answer. */
const TRY_APART_MS = 1_000;

const NO_QUORUM: Obstacle = {
  reason: 'etcd has no quorum, which every role needs',
  endedBy: 'start the missing voters, or repair the network between them',
};
const MOVES: Obstacle = {
  reason: 'an operator is moving it to another node',
  endedBy: 'no action needed: that node takes it, or another one after a lease period',
};
const NOT_READ: Obstacle = {
  reason: 'its holder is not known yet',
  endedBy: 'no action needed: etcd answers within seconds',
};

/** What to do about one role. Pure. */
export function planRole(it: Situation, nowMs: number): Decision {
  if (it.roleHold === 'stopping') return { act: 'none', state: 'stopping' };
  if (it.roleHold === 'taking') return { act: 'none', state: 'candidate' };
  const isElsewhere = it.move !== undefined && it.move.to !== it.me && it.move.isAccepted;
  if (it.roleHold === 'holding') {
    if (it.may !== true) return { act: 'resign', state: 'stopping', ...it.may };
    return isElsewhere && !isLater(it.fence, it.move)
      ? { act: 'resign', state: 'stopping', ...MOVES }
      : { act: 'none', state: 'holding' };
  }
  if (it.may !== true) return { act: 'none', state: 'waiting', ...it.may };
  if (!it.quorum) {
    return { act: 'none', state: 'waiting', ...NO_QUORUM };
  }
  if (it.observation === undefined) {
    return { act: 'none', state: 'waiting', ...NOT_READ };
  }
  if (nowMs < it.backoffUntilMs) {
    const reason = `it failed here: ${it.lastFault ?? 'for an unknown reason'}`;
    const endedBy = `no action needed: this node retries in ${secondsTo(it.backoffUntilMs, nowMs)} s, unless another node takes it first`;
    return { act: 'none', state: 'failed', reason, endedBy, atMs: it.backoffUntilMs };
  }
  const { key } = it.observation;
  // The node that accepted the role may have failed since.
  const turnMs = it.turnMs + (isElsewhere ? it.timing.leaseMs : 0);
  const freeMs = freeFromMs(it.observation, it.timing);
  const ownMs = it.move?.to === it.me ? freeMs : Math.max(freeMs + turnMs, it.restUntilMs);
  const fromMs = Math.max(ownMs, it.lastTryMs + TRY_APART_MS);
  if (nowMs >= fromMs) return { act: 'take', silent: key, state: 'candidate' };
  if (key === undefined) {
    const endedBy = `no action needed: this node takes it in ${secondsTo(fromMs, nowMs)} s if no other does`;
    const reason = isElsewhere ? MOVES.reason : 'other nodes have priority';
    return { act: 'none', state: 'candidate', reason, endedBy, atMs: fromMs };
  }
  if (key.id === it.me) {
    const reason = 'this node held it before its agent stopped';
    const endedBy = `no action needed: the old lease expires in ${secondsTo(fromMs, nowMs)} s`;
    return { act: 'none', state: 'waiting', reason, endedBy, atMs: fromMs };
  }
  return { act: 'none', state: 'candidate', atMs: fromMs };
}

/** A node that took the role after the other one accepted did so because that node failed: it keeps the role. */
export function isLater(fence: string | undefined, { revision }: Pick<Move, 'revision'>): boolean {
  return fence !== undefined && BigInt(fence) > BigInt(revision);
}

function secondsTo(ms: number, nowMs: number): number {
  return Math.ceil((ms - nowMs) / 1000);
}
