import { mayTry, type RestartState } from '../engine/restart.ts';

/** What is known of Serf's process and its answers. */
export interface Observed {
  readonly unit: 'running' | 'stopped' | 'failed';
  /** It runs with the configuration and the keys that we want. */
  readonly current: boolean;
  /** Only the advertised address differs. */
  readonly moved: boolean;
  /** Monotonic ms since which every question to it failed; undefined when the last was answered. */
  readonly silentSinceMs: number | undefined;
  readonly restart: RestartState;
  /** Of this node's timers; see `Step`. */
  readonly slack: number;
  /** The operator ordered a leave. */
  readonly leaving: boolean;
}

export type Step =
  /** Leave it as it is. */
  | 'keep'
  /** Too early for the next attempt. */
  | 'wait'
  | 'start'
  /** Stop it and start it again. */
  | 'restart'
  /** Leave first: otherwise the others refuse our new address until they have forgotten the old one. */
  | 'leave-and-restart'
  /** It runs, but does not answer. */
  | 'kill-and-restart';

/** Serf answers within milliseconds; a machine under load gets some time. */
export const DEAF_MS = 15_000;
const MOST_DOUBLINGS = 3;

/**
 * How long Serf may be silent, in ms. It grows with slower timers, and doubles with each recent failure: on an
 * overloaded machine, a restart only adds load. Pure.
 */
export function patienceOf(restart: RestartState, slack: number): number {
  return DEAF_MS * Math.max(slack, 2 ** Math.min(restart.failures, MOST_DOUBLINGS));
}

/** What to do with Serf's process. Pure. */
export function planSerf(observed: Observed, nowMs: number): Step {
  if (observed.leaving) return 'keep';
  if (observed.unit !== 'running') return mayTry(observed.restart, nowMs) ? 'start' : 'wait';
  const deaf =
    observed.silentSinceMs !== undefined &&
    nowMs - observed.silentSinceMs >= patienceOf(observed.restart, observed.slack);
  if (deaf) return mayTry(observed.restart, nowMs) ? 'kill-and-restart' : 'wait';
  if (observed.current) return 'keep';
  return observed.moved ? 'leave-and-restart' : 'restart';
}
