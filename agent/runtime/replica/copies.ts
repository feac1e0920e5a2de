import { hash } from 'node:crypto';
import { comparePositions, type Position } from './position.ts';

/** A node that is to have a copy, as its sender sees it. */
export interface CopyState {
  readonly id: string;
  /** The newest of our packs that it has. */
  readonly acked: Position;
  /** Why it has no newer one. */
  readonly fault?: string | undefined;
}

/** Besides the holder. */
const COPIES = 2;
/** Longer than this nobody waits for a copy; the node counts again when it has caught up. */
export const PATIENCE_MS = 2_000;

interface Choice {
  readonly role: string;
  /** Who may hold the role and is alive, without the holder. */
  readonly eligible: readonly string[];
  readonly voters: readonly string[];
  readonly current: readonly string[];
  /** Nodes that failed recently: used only without alternatives. */
  readonly troubled: ReadonlySet<string>;
}

/** Who is to have a copy: those who have one stay, then voters, then others, for each role in another order. Pure. */
export function chooseCopies({ role, eligible, voters, current, troubled }: Choice): readonly string[] {
  // The usual case, many times a second: ranking takes as long as the cluster is large.
  if (current.length === COPIES && current.every((id) => !troubled.has(id) && eligible.includes(id)))
    return current;
  const badness = (id: string) =>
    (troubled.has(id) ? 4 : 0) + (current.includes(id) ? 0 : 2) + (voters.includes(id) ? 0 : 1);
  return eligible
    .map((id) => ({ id, rank: `${badness(id)} ${hash('sha256', `${role}\0${id}`)}` }))
    .sort((a, b) => (a.rank < b.rank ? -1 : 1))
    .slice(0, COPIES)
    .map(({ id }) => id);
}

/** Whether a node with this as its newest pack has the generation that ends with `at`. Pure. */
export function holds(acked: Position, at: Position): boolean {
  return acked === at || comparePositions(acked, at) > 0;
}

/**
 * Whether a generation counts: most nodes that were in step when it was made have it, the holder included. A node
 * that does not answer in time is no longer awaited until it has caught up. Pure.
 *
 * @param inStep ids that had what came before
 * @param ageMs since the last report to the others
 */
export function isEnough(
  copies: readonly CopyState[],
  inStep: ReadonlySet<string>,
  at: Position,
  ageMs: number,
): boolean {
  const have = 1 + copies.filter(({ acked }) => holds(acked, at)).length;
  const awaited = copies.filter(
    ({ id, acked, fault }) =>
      !holds(acked, at) && inStep.has(id) && fault === undefined && ageMs < PATIENCE_MS,
  ).length;
  return have > awaited;
}
