import { createHash } from 'node:crypto';

/** Asked for every node at every beat of every role. */
const ranks = new Map<string, string>();
const MOST_RANKS = 10_000;

/** The place of a node among others for this role or workload: the same on every node, another for each role. */
export function rank(role: string, id: string): string {
  const name = `${role}\0${id}`;
  let found = ranks.get(name);
  if (found === undefined) {
    found = createHash('sha256').update(name).digest('hex');
    if (ranks.size >= MOST_RANKS) ranks.clear();
    ranks.set(name, found);
  }
  return found;
}
