import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import type { RoleState } from '../../cluster/engine/resources.ts';
import { failed, NO_FAILURES, pauseOf, type RestartPolicy } from '../../cluster/engine/restart.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { serviceAddress } from '../../cluster/mesh/address.ts';
import type { Move } from '../../cluster/registry/registry.ts';
import { mayPlace } from '../contract/placement.ts';
import { fits } from '../contract/versions.ts';
import type { Obstacle, Role } from '../contract/workload.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import { settled, type Time, withDeadline } from './deadline.ts';
import { apartMs, turnMs } from './election-delay.ts';
import { type KeyObservation, type LeaseTiming, observe, type SeenKey, timingOf } from './lease.ts';
import { createOverdue } from './overdue.ts';
import { type Decision, planRole } from './plan.ts';
import { createRoleHold, type Effects, type RoleHold } from './role-hold.ts';
import type { Pace } from './terms.ts';
import { readRole } from './watch.ts';

/** A role that failed here is left to others for 30 s, then longer. */
const FAULTS: RestartPolicy = { firstMs: 30_000, longestMs: 600_000, forgiveMs: 600_000 };
const CALM_LEASE_SECONDS = 10;
/** In a new cluster, how long a role that `startsLast` waits for the workloads of this node. */
const WORKLOADS_FIRST_MS = 15_000;
/** How long a move waits for the workload that its role requires: slurmd waits after each move of its controller. */
const REQUIRED_MS = 30_000;

interface RoleWatchDeps {
  readonly role: Role;
  readonly clusterFacts: Pick<ClusterFacts, 'me' | 'leaseSeconds' | 'isLeaseSet' | 'slack' | 'range'>;
  readonly instance: string;
  readonly client: Pick<EtcdClient, 'txn' | 'range'>;
  readonly time: Time;
  readonly log: Log;
  readonly effects: (address: string | undefined) => Effects;
  /** See `StateKeeper.expect`. */
  readonly expect?: (() => Promise<void>) | undefined;
  readonly changed: () => void;
  /** Another than the setting's; for tests. */
  readonly timing?: LeaseTiming;
}

interface RoleOutcome {
  readonly state: RoleState;
  /** The answer to a request for the role here; absent while it is not known, or without a request. */
  readonly answer?: Move['answer'];
  readonly conditions: readonly FoundCondition[];
  readonly againMs: number;
}

/** One role as one node sees it: what it knows of the key, its own hold, its faults. */
export interface RoleWatch {
  readonly role: Role;
  readonly roleHold: RoleHold;
  see(key: SeenKey | undefined): void;
  decide(clusterFacts: ClusterFacts): RoleOutcome;
}

export function createRoleWatch(deps: RoleWatchDeps): RoleWatch {
  const { role, clusterFacts, instance, client, time, log, effects, changed } = deps;
  let { timing } = paceOf(role, clusterFacts, deps.timing);
  const address =
    role.serviceAddress === undefined ? undefined : serviceAddress(clusterFacts.range, role.serviceAddress);
  let observation: KeyObservation | undefined;
  let former: string | undefined;
  let faults = NO_FAILURES;
  let backoffUntilMs = Number.NEGATIVE_INFINITY;
  let lastFault: string | undefined;
  let lastTryMs = Number.NEGATIVE_INFINITY;
  let restUntilMs = Number.NEGATIVE_INFINITY;

  const answer = createMoveAnswer(role);
  const overdue = createOverdue(deps.expect);
  const roleHold = createRoleHold({
    role: role.name,
    client,
    time,
    pace: paceOf(role, clusterFacts, deps.timing),
    effects: effects(address),
    holder: { id: clusterFacts.me, ...(address === undefined ? {} : { address }) },
    instance,
    isoNow: () => clock.wallClock().toISOString(),
    startMs: role.startMs ?? 15_000,
    stopMs: role.stopMs ?? 5_000,
    isCalm: role.isCalm,
    changed,
    ended: (reason, how) => {
      log[how === 'given-back' ? 'info' : 'warning']('role ended here', { role: role.name, reason });
      // A node that releases a role leaves it to another.
      if (how === 'given-back') restUntilMs = time.nowMs() + timing.leaseMs;
      if (how !== 'fault') return;
      faults = failed(faults, time.nowMs(), FAULTS);
      [lastFault, backoffUntilMs] = [reason, time.nowMs() + pauseOf(faults, FAULTS)];
      changed();
    },
  });

  const see = (key: SeenKey | undefined) => {
    const isNews = (roleHold.state !== 'idle' && !role.isCalm) || !isBeat(observation?.key, key);
    observation = observe(observation, key, time.nowMs());
    former = key?.id ?? former;
    roleHold.witness(key);
    overdue.see(key);
    if (isNews) changed();
  };

  const attempt = async (silent: SeenKey | undefined): Promise<void> => {
    lastTryMs = time.nowMs();
    await roleHold.take(silent);
    if (roleHold.state === 'holding') {
      log.info('role held here', { role: role.name, fence: roleHold.fence });
    } else {
      // The watch may be behind: read the key itself, so that it counts as seen now.
      await settled(withDeadline(readRole(client, role.name).then(see), timing.callMs, time));
    }
  };

  return {
    role,
    roleHold,
    see,
    decide(now) {
      const nowMs = time.nowMs();
      const pace = paceOf(role, now, deps.timing);
      timing = pace.timing;
      roleHold.adapt(pace);
      const may = mayRun(role, now, roleHold.state === 'idle');
      const move = now.moves[role.name];
      const waitMs = delayMs(role, now, former);
      overdue.setNext(may === true && waitMs === 0 && former !== now.me);
      const decision = planRole(
        {
          ...{ me: now.me, may, quorum: now.quorum, observation, timing },
          roleHold: roleHold.state,
          fence: roleHold.fence,
          move: move && { to: move.to, revision: move.revision, isAccepted: move.answer === 'ready' },
          turnMs: waitMs,
          ...{ backoffUntilMs, lastFault, lastTryMs, restUntilMs },
        },
        nowMs,
      );
      if (decision.act === 'take') void attempt(decision.silent);
      if (decision.act === 'resign') void roleHold.resign(decision.reason ?? 'it may no longer run here');
      const { said, atMs = Number.POSITIVE_INFINITY } = answer(now, may, decision, nowMs);
      return {
        state: stateOf(role, decision, roleHold, now.me, address),
        answer: said,
        conditions: conditionsOf(role.name, decision),
        againMs: Math.max(10, Math.min(decision.atMs ?? nowMs + 30_000, atMs) - nowMs),
      };
    },
  };
}

function paceOf(
  { isCalm, canWait }: Role,
  { leaseSeconds, isLeaseSet, slack }: Pick<ClusterFacts, 'leaseSeconds' | 'isLeaseSet' | 'slack'>,
  timing = timingOf(Math.max(leaseSeconds, isCalm || (canWait && !isLeaseSet) ? CALM_LEASE_SECONDS : 0)),
): Pace {
  return { timing, slack };
}

/** It only puts off the end of the lease, at which a candidate decides again anyway. */
function isBeat(before: SeenKey | undefined, key: SeenKey | undefined): boolean {
  return key !== undefined && before?.createRevision === key.createRevision && before.leaseMs === key.leaseMs;
}

function stateOf(
  role: Role,
  { state, reason, endedBy }: Decision,
  roleHold: RoleHold,
  me: string,
  address: string | undefined,
): RoleState {
  const ours = roleHold.state === 'holding' || roleHold.state === 'stopping';
  return {
    role: role.name,
    state,
    ...(reason === undefined ? {} : { reason, endedBy }),
    ...(ours ? { holder: me, fence: roleHold.fence, ...(address === undefined ? {} : { address }) } : {}),
  };
}

/** How long this node leaves a free role to better candidates. */
function delayMs({ name, startsLast }: Role, clusterFacts: ClusterFacts, former: string | undefined): number {
  const { me, voters, alive, workloads, holders, waiting, slack } = clusterFacts;
  const isEarly = startsLast && former === undefined && waiting.length > 0;
  return (
    turnMs({ role: name, me, voters, alive, former }) +
    apartMs(me, apartOf(workloads[name]), holders) +
    (isEarly ? WORKLOADS_FIRST_MS * slack : 0)
  );
}

function apartOf(settings: ClusterFacts['workloads'][Role['name']]): readonly string[] {
  return 'apart' in settings ? settings.apart : [];
}

/** @param isIdle whoever has the role keeps it while what it requires starts again */
function mayRun(role: Role, clusterFacts: ClusterFacts, isIdle: boolean): true | Obstacle {
  if (clusterFacts.may !== true) return clusterFacts.may;
  if (clusterFacts.asWorker !== undefined) return clusterFacts.asWorker;
  if (isIdle && role.requires !== undefined && !clusterFacts.running.includes(role.requires)) {
    const endedBy = `run node-agent status to see what ${role.requires} is waiting for`;
    return { reason: `it needs ${role.requires}, which is not running here yet`, endedBy };
  }
  const placed = mayPlace(role.name, clusterFacts.workloads[role.name], clusterFacts.labels);
  if (placed !== true) return placed;
  const fit = fits(role.needs, clusterFacts.versions, clusterFacts.voterVersions);
  if (fit === true) return true;
  return { reason: fit, endedBy: 'install the same image as on the other nodes' };
}

/** @returns a function to this node's answer to a move, or to the time by which it has one */
function createMoveAnswer(role: Role) {
  let asked: { readonly fence: string; readonly untilMs: number } | undefined;
  return (
    now: ClusterFacts,
    may: true | Obstacle,
    decision: Decision,
    nowMs: number,
  ): { said?: Move['answer']; atMs?: number } => {
    const move = now.moves[role.name];
    if (move?.to !== now.me || move.answer !== undefined) return {};
    if (asked?.fence !== move.fence) asked = { fence: move.fence, untilMs: nowMs + REQUIRED_MS };
    const isComing = may !== true && role.requires !== undefined && now.waiting.includes(role.requires);
    if (isComing && nowMs < asked.untilMs && mayRun(role, now, false) === true)
      return { atMs: asked.untilMs };
    return { said: answerOf(may, decision) };
  };
}

/** Absent while this node knows too little. */
function answerOf(may: true | Obstacle, { state, reason = '', endedBy = '' }: Decision): Move['answer'] {
  if (may !== true) return may;
  if (state === 'failed') return { reason, endedBy };
  return state === 'candidate' || state === 'holding' ? 'ready' : undefined;
}

function conditionsOf(role: string, { state, reason = '' }: Decision): readonly FoundCondition[] {
  if (state !== 'failed') return [];
  return [
    {
      code: `role.${role}.failed`,
      state: 'failed',
      summary: `the role ${role} is failing on this node`,
      evidence: reason,
      endedBy:
        "see journalctl -u 'clusteros-role-*'; another node takes the role, and this one retries automatically",
    },
  ];
}
