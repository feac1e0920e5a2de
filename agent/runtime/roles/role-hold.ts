import { isOutside, settled, textOf, withDeadline } from './deadline.ts';
import type { SeenKey } from './lease.ts';
import type { Cause, HoldAction, HoldEvent, HoldState, Limits, RunningHold } from './role-hold-state.ts';
import { lookAgainMs, mayAct, newHold, steadyHold, stepHold } from './role-hold-step.ts';
import { createRoleKey, type RoleKey, type RoleKeyDeps } from './role-key.ts';
import type { Pace } from './terms.ts';

interface Right {
  readonly fence: string;
  /** By which the holder abides at first. */
  readonly leaseMs: number;
  /** Its units run already: the agent has restarted. */
  readonly isResumed?: boolean | undefined;
  /** Asked before each step that changes something: a process that was suspended may wake in the middle. */
  mayAct(): boolean;
}

/** What a role does on the machine that holds it. */
export interface Effects {
  start(right: Right, signal: AbortSignal): Promise<void>;
  /** Everything of the role is gone when it settles, `deadlineMs` from now at the latest. May be called twice. */
  stop(deadlineMs: number): Promise<void>;
  /** Before a restart of the agent. @returns whether the role can go on without it for a moment */
  handOver?(deadlineMs: number): Promise<boolean>;
  health(): Promise<true | string>;
  /** The lease is another one from now on; settles when the agent is watched over as closely as it needs. */
  lease(leaseMs: number): Promise<void>;
  /** After each counted beat: until when (ms since boot) the role is ours at the latest. */
  proven(fence: string, endsMs: number): void;
}

interface HoldDeps extends RoleKeyDeps, Limits {
  readonly pace: Pace;
  readonly effects: Effects;
  readonly changed: () => void;
  /** A hold ended for this reason. */
  readonly ended: (reason: string, how: Cause['end']) => void;
}

type HandedOver = RunningHold & Pick<RoleKey, 'since'>;

export interface RoleHold {
  readonly state: HoldState['state'];
  readonly fence: string | undefined;
  /** Create the key, after removing one that has been silent for a whole lease. Never throws. */
  take(silent: SeenKey | undefined): Promise<void>;
  /** Change the timers: at once when idle, otherwise as soon as no candidate can be misled. */
  adapt(pace: Pace): void;
  /** Stop in order, then give the key back. Settles when all is done; never throws. */
  resign(reason: string): Promise<void>;
  /** Leave the role running for the next run of the agent. @returns undefined when it cannot be: resign then */
  handOver(): Promise<HandedOver | undefined>;
  resume(roleHold: HandedOver): void;
  /** The key as a watch shows it: a later holder's ends this hold at once, this node's own leftover is removed. */
  witness(key: SeenKey | undefined): void;
}

/** The least lease during a restart of the agent: a busy machine takes more than half of the usual one. */
const RESTART_LEASE_MS = 30_000;
/** For each of its two steps. What is left of the agent's stop must do for giving the role back. */
const HAND_OVER_MS = 2_500;

/** One node's hold of one role: it runs independently of the agent's loops, and `stepHold` decides. */
export function createRoleHold(deps: HoldDeps): RoleHold {
  const { time } = deps;
  let it = newHold(deps.pace, deps);
  let idle = Promise.withResolvers<void>();
  const key = createRoleKey(deps, () => it.terms);
  const carryOut = createExecutor(deps, key, () => it);

  const happen = (event: HoldEvent): void => {
    const before = it.state;
    const [next, ...actions] = stepHold(it, event, time.nowMs());
    it = next;
    for (const action of actions) void follow(action);
    if (it.state === before) return;
    deps.changed();
    if (it.state !== 'idle') return;
    idle.resolve();
    idle = Promise.withResolvers();
  };

  const follow = async (action: HoldAction): Promise<void> => {
    const fence = it.held?.fence;
    const event = await carryOut(action);
    // What comes after the end of a hold says nothing about the next one.
    if (event !== undefined && it.held?.fence === fence) happen(event);
  };

  const watchClock = async (): Promise<void> => {
    const fence = it.held?.fence;
    while (fence !== undefined && it.held?.fence === fence) {
      const nowMs = time.nowMs();
      await time.pause(Math.max(1, lookAgainMs(it, nowMs) - nowMs));
      happen({ kind: 'time' });
    }
  };

  return {
    get state() {
      return it.state;
    },
    get fence() {
      return it.held?.fence;
    },
    async take(silent) {
      if (it.state !== 'idle') return;
      happen({ kind: 'take' });
      // Whether the key was written is unknown; if it was, the watch shows it and it is removed.
      const created = await key.create(silent).catch(() => ({ sentMs: 0 }));
      happen({ kind: 'taken', ...created });
      void watchClock();
    },
    adapt: (pace) => happen({ kind: 'pace', pace }),
    async resign(reason) {
      happen({ kind: 'resign', reason });
      if (it.state === 'stopping') await idle.promise;
    },
    async handOver() {
      const leaseMs = Math.max(RESTART_LEASE_MS, it.terms.toldMs);
      happen({ kind: 'prolong', leaseMs });
      const isProlonged = () => steadyHold(it)?.leaseMs === leaseMs;
      const untilMs = time.nowMs() + HAND_OVER_MS;
      while (it.state === 'holding' && !isProlonged() && time.nowMs() < untilMs) await time.pause(20);
      const isReady = isProlonged() && (await deps.effects.handOver?.(HAND_OVER_MS));
      const roleHold = isReady ? steadyHold(it) : undefined;
      if (roleHold !== undefined) happen({ kind: 'handed-over' });
      return roleHold && { ...roleHold, since: key.since };
    },
    resume({ since, ...roleHold }) {
      key.since = since;
      happen({ kind: 'resume', ...roleHold });
      void watchClock();
    },
    witness: (seen) => {
      if (seen !== undefined) happen({ kind: 'key', key: seen, isOurs: key.isOurs(seen) });
    },
  };
}

/** What becomes of an action is the next event. */
function createExecutor(
  { time, effects, ended }: Pick<HoldDeps, 'time' | 'effects' | 'ended'>,
  key: RoleKey,
  state: () => HoldState,
): (action: HoldAction) => Promise<HoldEvent | undefined> {
  let starting = new AbortController();
  return async (action) => {
    switch (action.kind) {
      case 'beat': {
        const sentMs = time.nowMs();
        const answer = await key.beat(action.fence, action.mod).catch(() => undefined);
        return answer === undefined ? { kind: 'no-answer' } : { kind: 'answer', sentMs, ...answer };
      }
      case 'prove':
        effects.proven(action.fence, action.endsMs);
        return undefined;
      case 'guard':
        await settled(effects.lease(action.leaseMs));
        return { kind: 'guarded', leaseMs: action.leaseMs };
      case 'start':
        starting = new AbortController();
        try {
          const { fence, leaseMs, isResumed } = action;
          const right = { fence, leaseMs, isResumed, mayAct: () => mayAct(state(), time.nowMs()) };
          await effects.start(right, starting.signal);
          return { kind: 'started' };
        } catch (error) {
          return { kind: 'not-started', reason: textOf(error), isFault: !isOutside(error) };
        }
      case 'check': {
        const health = await withDeadline(effects.health(), action.limitMs, time).catch(textOf);
        return { kind: 'health', health };
      }
      case 'stop':
        starting.abort();
        return { kind: 'stopped', why: action.why, isGone: await settled(effects.stop(action.deadlineMs)) };
      case 'release':
        // It is retried when the watch shows the key; at worst its lease runs out.
        await settled(key.remove(action.fence));
        if (action.cause === undefined) return undefined;
        ended(action.cause.reason, action.cause.end);
        return { kind: 'released' };
    }
  };
}
