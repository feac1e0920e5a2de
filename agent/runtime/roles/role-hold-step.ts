import { phaseOf, timingOf } from './lease.ts';
import type {
  Cause,
  Held,
  HoldAction,
  HoldEvent,
  HoldState,
  Limits,
  RunningHold,
} from './role-hold-state.ts';
import { abide, announce, newTerms, type Pace } from './terms.ts';

type Step = readonly [HoldState, ...HoldAction[]];
type Holding = HoldState & { readonly held: Held };
type Of<Kind extends HoldEvent['kind']> = Extract<HoldEvent, { kind: Kind }>;

const URGENCY: readonly Cause['why'][] = ['order', 'late', 'lost'];
const LATE: Cause = { why: 'late', reason: 'the lease could not be renewed in time', end: 'lost' };
const LOST: Cause = { why: 'lost', reason: 'the role moved to another node', end: 'lost' };
const [HEALTH_MS, HEALTH_FAILURES] = [2_000, 3];
/** Timers do not count the sleep of a machine: look at the clock this often. */
const WATCH_MS = 250;

export function newHold(pace: Pace, { startMs, stopMs, isCalm }: Limits): HoldState {
  return { state: 'idle', terms: newTerms(pace), limits: { startMs, stopMs, isCalm } };
}

/** Whether the lease lasts, by the clock. Pure. */
export function mayAct({ held, terms }: HoldState, nowMs: number): boolean {
  return held !== undefined && phaseOf(held.provenMs, nowMs, terms.timing) === 'held';
}

/** One node's hold of one role: take note of what happened, then do what is due. `lease.ts` has the rules. Pure. */
export function stepHold(before: HoldState, event: HoldEvent, nowMs: number): Step {
  let [it, ...actions] = isHolding(before) ? asHolder(before, event, nowMs) : asOther(before, event, nowMs);
  for (const duty of [watchLease, sendBeat, checkHealth, leave]) {
    if (!isHolding(it)) break;
    const [next, ...more] = duty(it, nowMs);
    [it, actions] = [next, [...actions, ...more]];
  }
  return [it, ...actions];
}

/** When to look at the clock again. Pure. */
export function lookAgainMs({ held, terms, limits }: HoldState, nowMs: number): number {
  const stopMs = held && held.provenMs + terms.timing.stopAfterMs;
  // A beat that is under way may fail, and must then be repeated soon.
  const isQuiet = typeof held?.beat === 'number' && held.health !== undefined && held.ending === undefined;
  // Its health is checked when it wakes anyway.
  const [watchMs, checkMs] = limits.isCalm && isQuiet ? [HEALTH_MS] : [WATCH_MS, held?.health?.checkMs];
  const due = [held?.beat, checkMs, held?.ending?.result, stopMs];
  return Math.min(nowMs + watchMs, ...due.filter((ms) => typeof ms === 'number' && ms > nowMs).map(Number));
}

/** Undefined while the role starts, fails or stops, and while its lease changes. Pure. */
export function steadyHold({ held, terms }: HoldState): RunningHold | undefined {
  const { leaseMs } = terms.timing;
  if (held?.health?.failures !== 0 || held.ending !== undefined || terms.toldMs !== leaseMs) return undefined;
  return { fence: held.fence, mod: held.mod, provenMs: held.provenMs, leaseMs };
}

function asOther(it: HoldState, event: HoldEvent, nowMs: number): Step {
  const idle: HoldState = { ...it, state: 'idle' };
  switch (event.kind) {
    case 'pace':
      return [adapt(it, event.pace)];
    case 'take':
      return [{ ...it, state: 'taking', terms: newTerms({ ...it.terms, timing: it.terms.wanted }) }];
    case 'taken':
      return event.fence === undefined ? [idle] : begin(it, event.fence, event.sentMs, nowMs);
    case 'resume':
      return resume(it, event, nowMs);
    case 'released':
      return [idle];
    case 'key': {
      // The answer to its creation was lost.
      const isLeftover = event.isOurs && it.state === 'idle';
      return isLeftover ? [it, { kind: 'release', fence: event.key.createRevision }] : [it];
    }
    default:
      return [it];
  }
}

function begin(it: HoldState, fence: string, sentMs: number, nowMs: number): Step {
  const { timing } = it.terms;
  const held: Held = { fence, mod: fence, provenMs: sentMs, beat: nowMs + timing.beatMs, isBusy: true };
  const next: HoldState = { ...it, state: 'holding', held };
  // The answer came too late.
  if (!mayAct(next, nowMs))
    return [
      { ...it, state: 'idle' },
      { kind: 'release', fence },
    ];
  const endsMs = sentMs + timing.goneAfterMs;
  return [next, { kind: 'prove', fence, endsMs }, { kind: 'start', fence, leaseMs: timing.leaseMs }];
}

/** The lease is that of the last beat before the restart. One that is over ends like any late hold. */
function resume(it: HoldState, { fence, mod, provenMs, leaseMs }: RunningHold, nowMs: number): Step {
  const timing = timingOf(leaseMs / 1000);
  const terms = { ...newTerms({ timing, slack: it.terms.slack }), wanted: it.terms.wanted };
  const held: Held = { fence, mod, provenMs, beat: nowMs, isBusy: false };
  const next: Holding = { ...it, state: 'holding', terms, held };
  if (!mayAct(next, nowMs)) return [next];
  return [
    but(next, { isBusy: true }),
    { kind: 'prove', fence, endsMs: provenMs + timing.goneAfterMs },
    { kind: 'start', fence, leaseMs, isResumed: true },
  ];
}

function asHolder(it: Holding, event: HoldEvent, nowMs: number): Step {
  const { held, terms } = it;
  switch (event.kind) {
    case 'pace':
      return [adapt(it, event.pace)];
    case 'answer':
      return noteBeat(it, event, nowMs);
    case 'no-answer':
      return [but(it, { beat: nowMs + terms.timing.retryMs })];
    case 'guarded': {
      const isAwaited = held.beat === 'guard' && event.leaseMs === terms.timing.leaseMs;
      return [isAwaited ? but(it, { beat: held.provenMs + terms.timing.beatMs }) : it];
    }
    case 'started': {
      const health = { startedMs: nowMs, checkMs: nowMs, failures: 0, counts: false };
      return [but(it, { isBusy: false, health })];
    }
    case 'not-started': {
      const { reason, isFault } = event;
      const end = isFault ? 'fault' : 'given-back';
      return finish(but(it, { isBusy: false }), { why: 'order', reason, end }, nowMs);
    }
    case 'health':
      return noteHealth(but(it, { isBusy: false }), event.health, nowMs);
    case 'prolong': {
      const beat = typeof held.beat === 'number' ? nowMs : held.beat;
      return [adapt(but(it, { beat }), { timing: timingOf(event.leaseMs / 1000), slack: terms.slack })];
    }
    case 'handed-over':
      // Never idle again: the key would count as a leftover.
      return [{ ...it, state: 'stopping', held: undefined }];
    case 'resign':
      return finish(it, { why: 'order', reason: event.reason, end: 'given-back' }, nowMs);
    case 'key':
      return BigInt(event.key.createRevision) > BigInt(held.fence) ? finish(it, LOST, nowMs) : [it];
    case 'stopped':
      return [noteStop(it, event, nowMs)];
    default:
      return [it];
  }
}

function noteBeat(it: Holding, { mod, isWritten, sentMs }: Of<'answer'>, nowMs: number): Step {
  if (mod === undefined) return finish(it, LOST, nowMs);
  // One that was not answered has been written after all: this one was not.
  if (!isWritten) return [but(it, { mod, beat: nowMs })];
  const { fence } = it.held;
  const provenMs = Math.max(it.held.provenMs, sentMs);
  const terms = abide(it.terms, provenMs, nowMs);
  const { leaseMs, beatMs, goneAfterMs } = terms.timing;
  const change = Math.sign(leaseMs - it.terms.timing.leaseMs);
  const dueMs = terms.wanted.leaseMs > terms.toldMs ? nowMs : provenMs + beatMs;
  const next = but({ ...it, terms }, { mod, provenMs, beat: change < 0 ? 'guard' : dueMs });
  const prove = { kind: 'prove', fence, endsMs: provenMs + goneAfterMs } as const;
  return change === 0 ? [next, prove] : [next, prove, { kind: 'guard', leaseMs }];
}

function noteHealth(it: Holding, health: true | string, nowMs: number): Step {
  const before = it.held.health;
  if (before === undefined) return [it];
  const hadTime = nowMs - before.startedMs >= it.limits.startMs * it.terms.slack;
  const counts = before.counts || health === true || hadTime;
  const failures = health === true ? 0 : before.failures + 1;
  const next = but(it, { health: { ...before, checkMs: nowMs + HEALTH_MS, failures, counts } });
  if (health === true || !counts || failures < HEALTH_FAILURES) return [next];
  return finish(next, { why: 'order', reason: health, end: 'fault' }, nowMs);
}

/** The only exit from `holding`. A more urgent cause than that of the stop under way shortens it. */
function finish(it: Holding, cause: Cause, nowMs: number): Step {
  const { ending, provenMs, health } = it.held;
  const { why } = cause;
  if (ending !== undefined && URGENCY.indexOf(why) <= URGENCY.indexOf(ending.why)) return [it];
  const leftMs = Math.max(0, provenMs + it.terms.timing.goneAfterMs - nowMs);
  const deadlineMs = { order: it.limits.stopMs * it.terms.slack, late: leftMs, lost: 0 }[why];
  const first = ending ?? { ...cause, wasStarting: health === undefined };
  const next = but(it, { ending: { ...first, why, result: 'open' } });
  return [
    { ...next, state: 'stopping' },
    { kind: 'stop', why, deadlineMs },
  ];
}

/** Only the stop that was asked for last counts. */
function noteStop(it: Holding, { why, isGone }: Of<'stopped'>, nowMs: number): Holding {
  const { ending } = it.held;
  if (ending?.why !== why) return it;
  if (ending.wasStarting) return but(it, { ending: { ...ending, result: nowMs } });
  return but(it, { ending: { ...ending, result: isGone ? 'gone' : nowMs + WATCH_MS } });
}

function watchLease(it: Holding, nowMs: number): Step {
  return mayAct(it, nowMs) ? [it] : finish(it, LATE, nowMs);
}

/** Also during an orderly stop, which may take longer than a lease. */
function sendBeat(it: Holding, nowMs: number): Step {
  const { beat, fence, mod } = it.held;
  if (typeof beat !== 'number' || nowMs < beat || !mayAct(it, nowMs)) return [it];
  const terms = announce(it.terms, nowMs);
  return [but({ ...it, terms }, { beat: 'answer' }), { kind: 'beat', fence, mod }];
}

function checkHealth(it: Holding, nowMs: number): Step {
  const { health, isBusy, ending } = it.held;
  if (health === undefined || isBusy || ending !== undefined || nowMs < health.checkMs) return [it];
  return [but(it, { isBusy: true }), { kind: 'check', limitMs: HEALTH_MS * 2 * it.terms.slack }];
}

/** The key goes last: whoever finds none may start at once. */
function leave(it: Holding, nowMs: number): Step {
  const { ending, isBusy, fence } = it.held;
  if (ending === undefined || ending.result === 'open' || isBusy) return [it];
  if (ending.result === 'gone')
    return [
      { ...it, held: undefined },
      { kind: 'release', fence, cause: ending },
    ];
  if (nowMs < ending.result) return [it];
  const again = but(it, { ending: { ...ending, result: 'open', wasStarting: false } });
  return [again, { kind: 'stop', why: ending.why, deadlineMs: 0 }];
}

function isHolding(it: HoldState): it is Holding {
  return it.held !== undefined;
}

function but(it: Holding, changes: Partial<Held>): Holding {
  return { ...it, held: { ...it.held, ...changes } };
}

function adapt(it: HoldState, { timing, slack }: Pace): HoldState {
  return { ...it, terms: { ...it.terms, wanted: timing, slack } };
}
