import type { FoundCondition } from '../../cluster/engine/controller.ts';
import type { ReplicaState } from '../../cluster/engine/resources.ts';
import { holds } from './copies.ts';
import type { HolderState } from './holder.ts';

/** A holder that has just begun, or changed to another node, is alone for a moment. */
const ALONE_MS = 15_000;
const LATE_MS = 15_000;

/** For status and metrics. Pure. */
export function replicaState(
  { record, committedAt, lagMs, lagBytes }: HolderState,
  me: string,
  fellBack?: string,
): ReplicaState {
  return {
    generation: record.generation,
    committedAt: committedAt ?? (record.at === '' ? undefined : record.takenAt),
    copies: record.copies.filter((id) => id !== me),
    lagSeconds: Math.round(lagMs) / 1_000,
    lagBytes,
    ...(fellBack === undefined ? {} : { fellBack }),
  };
}

/**
 * Conditions that could lose the state, or a part of it. Pure.
 *
 * @param eligible ids of living nodes that may have a copy: where there are none, nobody can help it
 */
export function replicaConditions(
  role: string,
  { record, copies, aloneMs, lagMs, fault }: HolderState,
  eligible: readonly string[],
  nameOf: (id: string) => string,
): readonly FoundCondition[] {
  const found: FoundCondition[] = [];
  const isAlone = !copies.some(({ acked }) => record.at !== '' && holds(acked, record.at));
  if (isAlone && eligible.length > 0 && aloneMs >= ALONE_MS) {
    found.push({
      code: `role.${role}.alone`,
      state: 'waiting',
      summary: `the state of ${role} has no replica: it would be lost with this machine`,
      evidence: copies.map(({ id, fault: why = 'it is behind' }) => `${nameOf(id)}: ${why}`).join('\n'),
      endedBy: 'see journalctl -u node-agent here and on those nodes',
    });
  }
  if (fault !== undefined && lagMs >= LATE_MS) {
    found.push({
      code: `role.${role}.unkept`,
      state: 'failed',
      summary: `changes to the state of ${role} are not being saved: they would be lost with this machine`,
      evidence: fault,
      endedBy: 'see journalctl -u node-agent; the agent retries automatically',
    });
  }
  return found;
}
