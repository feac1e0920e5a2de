import type { KeyChange, Workload } from './workload.ts';

/** A workload that is broken must not keep the cluster from its new key. */
const LIMIT_MS = 45_000;

/**
 * Tell the workloads of this node of each phase.
 *
 * @returns whether this node is done with the phase, as far as they go
 */
export function createKeyNews(
  workloads: readonly Pick<Workload, 'keyChanges'>[],
  nowMs: () => number,
): (change: KeyChange) => boolean {
  let waits: { readonly phase: KeyChange['phase']; readonly sinceMs: number } = {
    phase: undefined,
    sinceMs: 0,
  };
  return (change) => {
    // Each of them hears of it.
    const ready = workloads.map((workload) => workload.keyChanges?.(change) ?? true);
    if (change.everywhere || ready.every(Boolean)) return true;
    if (waits.phase !== change.phase) waits = { phase: change.phase, sinceMs: nowMs() };
    return nowMs() - waits.sinceMs >= LIMIT_MS;
  };
}
