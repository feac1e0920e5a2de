import type { Member } from '../engine/resources.ts';
import type { Registry } from './registry.ts';

/** Registered nodes that gossip does not know, and the monotonic ms since which this agent sees it so. */
export type Absences = ReadonlyMap<string, number>;

/**
 * Serf forgets a failed node after seven days (`reconnect_timeout`); its record and claims are removed this much
 * later. The time starts when an agent first notices: a restarted agent starts the full time again.
 */
export const ABSENT_GRACE_MS = 3 * 86_400_000;

const NOBODY: Absences = new Map();

/**
 * Absent nodes, and since when. While our own Serf does not run we see no nodes, which says nothing about them: then
 * all times restart. Pure.
 *
 * @param self our own id
 */
export function absencesOf(
  before: Absences,
  registry: Registry,
  members: readonly Member[],
  self: string,
  nowMs: number,
): Absences {
  if (members.find(({ id }) => id === self)?.status !== 'alive') return NOBODY;
  const known = new Set(members.map(({ id }) => id));
  const registered = [
    ...registry.nodes.map(({ id }) => id),
    ...Object.values(registry.addresses),
    ...Object.values(registry.names),
  ];
  return new Map(
    registered.filter((id) => !known.has(id)).map((id) => [id, before.get(id) ?? nowMs] as const),
  );
}

/**
 * Nodes that will not return, for the sweep. Never a voter: consensus decides whether it is dead, and its address is
 * needed while it votes. Pure.
 *
 * @param voters learners too
 */
export function lostForGood(absences: Absences, voters: readonly string[], nowMs: number): readonly string[] {
  return [...absences]
    .filter(([id, sinceMs]) => nowMs - sinceMs > ABSENT_GRACE_MS && !voters.includes(id))
    .map(([id]) => id);
}
