import { FEW_NODES } from '../engine/rest.ts';

/** When the next beacon and the next mDNS question are due. */
export interface Rhythm {
  /** Monotonic ms. */
  readonly startedMs: number;
  readonly beaconMs: number;
  readonly queryMs: number;
  readonly queries: number;
}

export interface Surroundings {
  /** Members that gossip sees alive, without us. */
  readonly alive: number;
  /** We are in a cluster that others carry too: there is no hurry to be found. */
  readonly settled?: boolean;
  readonly nowMs: number;
  /** In [0, 1). */
  readonly random: number;
}

const LIVELY_MS = 30_000;
const LONGEST_QUERY_MS = 30_000;

export function startRhythm(nowMs: number): Rhythm {
  return { startedMs: nowMs, beaconMs: nowMs, queryMs: nowMs, queries: 0 };
}

/**
 * What to send now, and the rhythm after it: see {@link periodOf}. Questions make all others answer: they are for those who
 * are alone, with backoff. Pure.
 */
export function beat(
  rhythm: Rhythm,
  { alive, settled = false, nowMs, random }: Surroundings,
): { readonly next: Rhythm; readonly beacon: boolean; readonly query: boolean; readonly againMs: number } {
  const lively = alive === 0 || (!settled && nowMs - rhythm.startedMs < LIVELY_MS);
  const { meanMs, spread } = periodOf(alive, settled, lively);
  const intervalMs = meanMs * (1 + spread * (2 * random - 1));
  // Alone again, or among few: what was planned for later is too late.
  const beaconMs = rhythm.beaconMs > nowMs + meanMs * (1 + spread) ? nowMs + intervalMs : rhythm.beaconMs;
  const beacon = nowMs >= beaconMs;
  const queries = alive > 0 ? 0 : rhythm.queries;
  const queryMs = alive > 0 ? nowMs : rhythm.queryMs;
  const query = alive === 0 && nowMs >= queryMs;
  const pause = Math.min(LONGEST_QUERY_MS, 1_000 * 2 ** Math.min(queries, 10));
  const next = {
    startedMs: rhythm.startedMs,
    beaconMs: beacon ? nowMs + intervalMs : beaconMs,
    queryMs: query ? nowMs + pause : queryMs,
    queries: query ? queries + 1 : queries,
  };
  const due = alive === 0 ? Math.min(next.beaconMs, next.queryMs) : next.beaconMs;
  return { next, beacon, query, againMs: Math.max(50, Math.ceil(due - nowMs)) };
}

/**
 * Every node hears every beacon, and a stranger needs only one: so a cluster as a whole sends one every five seconds,
 * whatever its size. A wide spread parts nodes that started together. Before there is a cluster, each node sends one a
 * second for the first 30 s, less often among many, and then every 10 to 30 s.
 */
function periodOf(alive: number, settled: boolean, lively: boolean): { meanMs: number; spread: number } {
  if (lively) return { meanMs: Math.max(1_000, alive * 100), spread: 0 };
  if (settled) return { meanMs: (alive + 1) * 5_000, spread: alive < FEW_NODES ? 0.15 : 0.9 };
  return { meanMs: Math.min(26_000, 10_000 + alive * 400), spread: 0.15 };
}
