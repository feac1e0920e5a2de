import type { SeenKey } from './lease.ts';
import type { Pace, Terms } from './terms.ts';

/** What a node knows of its hold of one role, for `stepHold`. */
export interface HoldState {
  readonly state: 'idle' | 'taking' | 'holding' | 'stopping';
  readonly terms: Terms;
  readonly limits: Limits;
  /** From the creation of the role's key until everything of the role is gone here. */
  readonly held?: Held | undefined;
}

export interface Limits {
  /** How long the first sign of health may take. */
  readonly startMs: number;
  /** How long an orderly stop may take. */
  readonly stopMs: number;
  /** See `Role.isCalm`. */
  readonly isCalm?: boolean | undefined;
}

export interface Held {
  readonly fence: string;
  /** Revision of the last write of the key that is known. */
  readonly mod: string;
  /** When the last beat that was answered had been sent. */
  readonly provenMs: number;
  /** When the next beat is due, or what it waits for: the answer to the last one, or the guard of a shorter lease. */
  readonly beat: number | 'answer' | 'guard';
  /** The start or a check of the health is under way: the hold does not end before it. */
  readonly isBusy: boolean;
  /** Since the start succeeded. */
  readonly health?: Health | undefined;
  readonly ending?: Ending | undefined;
}

/** A hold that goes on in the next run of the agent. */
export interface RunningHold extends Pick<Held, 'fence' | 'mod' | 'provenMs'> {
  readonly leaseMs: number;
}

interface Health {
  readonly startedMs: number;
  readonly checkMs: number;
  readonly failures: number;
  /** It was healthy once, or had its time for that. */
  readonly counts: boolean;
}

/** Why a hold ends. */
export interface Cause {
  /** In order, because the lease ends, or because another node already holds the role. */
  readonly why: 'order' | 'late' | 'lost';
  readonly reason: string;
  /** Released cleanly; the role does not work here; or the lease, or the role itself, was lost. */
  readonly end: 'given-back' | 'fault' | 'lost';
}

interface Ending extends Cause {
  /** Of the last stop; or when to stop again, since something is left. */
  readonly result: 'open' | 'gone' | number;
  /** What was being started then may have come after the stop. */
  readonly wasStarting: boolean;
}

export type HoldEvent =
  | { readonly kind: 'time' }
  | { readonly kind: 'pace'; readonly pace: Pace }
  | { readonly kind: 'take' }
  /** @property fence absent when the key was not created, as far as is known */
  | { readonly kind: 'taken'; readonly fence?: string | undefined; readonly sentMs: number }
  /** The agent is about to restart: ask for this lease at once. */
  | { readonly kind: 'prolong'; readonly leaseMs: number }
  | { readonly kind: 'handed-over' }
  | ({ readonly kind: 'resume' } & RunningHold)
  /** Of a beat. */
  | ({ readonly kind: 'answer'; readonly sentMs: number } & BeatAnswer)
  | { readonly kind: 'no-answer' }
  | { readonly kind: 'guarded'; readonly leaseMs: number }
  | { readonly kind: 'started' }
  | { readonly kind: 'not-started'; readonly reason: string; readonly isFault: boolean }
  | { readonly kind: 'health'; readonly health: true | string }
  | { readonly kind: 'resign'; readonly reason: string }
  | { readonly kind: 'stopped'; readonly why: Cause['why']; readonly isGone: boolean }
  | { readonly kind: 'released' }
  /** @property isOurs this run of the agent created it */
  | { readonly kind: 'key'; readonly key: SeenKey; readonly isOurs: boolean };

export interface BeatAnswer {
  /** Whether the key holds this beat. */
  readonly isWritten: boolean;
  /** The key's revision; undefined when it is no longer ours. */
  readonly mod: string | undefined;
}

/** What to do; its result is an event again. */
export type HoldAction =
  | { readonly kind: 'beat'; readonly fence: string; readonly mod: string }
  /** The role is ours until then at the latest. */
  | { readonly kind: 'prove'; readonly fence: string; readonly endsMs: number }
  /** Watch over the agent as closely as this lease needs. */
  | { readonly kind: 'guard'; readonly leaseMs: number }
  | { readonly kind: 'start'; readonly fence: string; readonly leaseMs: number; readonly isResumed?: true }
  | { readonly kind: 'check'; readonly limitMs: number }
  | { readonly kind: 'stop'; readonly why: Cause['why']; readonly deadlineMs: number }
  /** Remove the key. @property cause absent for one whose hold never began */
  | { readonly kind: 'release'; readonly fence: string; readonly cause?: Cause };
