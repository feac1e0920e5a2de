interface HolderObservation {
  /** No generation was ever committed: the first one is taken also when the folder is empty. */
  readonly isFirst: boolean;
  /** When to take what changed; undefined for nothing. */
  readonly dueMs: number | undefined;
  /** When the last generation was begun. */
  readonly takenMs: number;
  /** When the record was written. */
  readonly committedMs: number;
  /** Nodes have the last generation that the record does not name. */
  readonly hasNewCopies: boolean;
}

type HolderStep =
  | { readonly act: 'take' }
  /** Write who has the last generation. */
  | { readonly act: 'record' }
  | { readonly act: 'wait'; readonly ms: number };

const IDLE_MS = 5_000;
const SETTLED_MS = 1_000;
/** From the begin of one generation to the next: many small ones cost more than they are worth. */
const APART_MS = 200;

/** What the holder of a state does next. Pure. */
export function planHolder(observation: HolderObservation, nowMs: number): HolderStep {
  const takeMs = Math.max(observation.dueMs ?? Number.POSITIVE_INFINITY, observation.takenMs + APART_MS);
  if (observation.isFirst || nowMs >= takeMs) return { act: 'take' };
  // Copies that catch up a moment later are recorded with the next generation, or once there is none.
  const recordMs = observation.hasNewCopies ? observation.committedMs + SETTLED_MS : Number.POSITIVE_INFINITY;
  if (nowMs >= recordMs) return { act: 'record' };
  return { act: 'wait', ms: Math.min(IDLE_MS, takeMs - nowMs, recordMs - nowMs) };
}
