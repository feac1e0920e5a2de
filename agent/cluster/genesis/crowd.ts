import type { Durable } from './durable.ts';
import type { Observation } from './observation.ts';

/**
 * Two majorities of E machines overlap only while there are no more than E: of six machines that expect three, two
 * pairs could confirm one cluster each. So a node that ever knew of more than E, itself included, neither proposes,
 * nor promises, nor votes, and one such answer stops a proposal. It still joins an existing cluster. The count is
 * stored on disk, since after a cut the parts are small enough again. docs/design/architecture.md says what this excludes,
 * and what nothing can. Pure.
 *
 * @returns how many machines are known, when those are too many
 */
export function crowdOf(
  { crowd = 0 }: Pick<Durable, 'crowd'>,
  { known, expect, bootstrap }: Pick<Observation, 'known' | 'expect' | 'bootstrap'>,
): number | undefined {
  if (expect === undefined || bootstrap) return undefined;
  const most = Math.max(crowd, known.length + 1);
  return most > expect ? most : undefined;
}
