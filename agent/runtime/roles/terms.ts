import type { LeaseTiming } from './lease.ts';

/** How a holder beats, and how much longer than usual its programs may take. */
export interface Pace {
  readonly timing: LeaseTiming;
  readonly slack: number;
}

/** The lease that a holder obeys, the target lease, and the one in its key; see `lease.ts`. */
export interface Terms extends Pace {
  readonly wanted: LeaseTiming;
  /** What the key says, in ms. */
  readonly toldMs: number;
  /** Every end that was promised under a longer lease is over by then. */
  readonly promisedMs: number;
}

/** A hold begins: the wanted lease applies at once, since no candidate knows another one. Pure. */
export function newTerms({ timing, slack }: Pace): Terms {
  const promisedMs = Number.NEGATIVE_INFINITY;
  return { timing, slack, wanted: timing, toldMs: timing.leaseMs, promisedMs };
}

/** Before a beat: a longer lease is announced first, a shorter one after every promised end has passed. Pure. */
export function announce(terms: Terms, nowMs: number): Terms {
  const { timing, wanted, toldMs, promisedMs } = terms;
  const mayShorten = timing.leaseMs <= wanted.leaseMs && nowMs >= promisedMs;
  return wanted.leaseMs > toldMs || mayShorten ? { ...terms, toldMs: wanted.leaseMs } : terms;
}

/**
 * After a beat was answered: a longer lease holds once the key says it, a shorter one at once, unless this beat would be
 * too old for it. Pure.
 *
 * @param provenMs when the beat had been sent
 */
export function abide(terms: Terms, provenMs: number, nowMs: number): Terms {
  const { timing, wanted, toldMs } = terms;
  if (wanted.leaseMs > timing.leaseMs) {
    return toldMs >= wanted.leaseMs ? { ...terms, timing: wanted } : terms;
  }
  if (wanted.leaseMs === timing.leaseMs || nowMs - provenMs >= wanted.beatMs) return terms;
  return { ...terms, timing: wanted, promisedMs: provenMs + timing.goneAfterMs };
}
