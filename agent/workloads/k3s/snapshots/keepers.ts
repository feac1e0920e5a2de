import type { Consensus } from '../../../cluster/engine/resources.ts';

/** So many nodes have snapshots, where there are as many that may. */
const KEEPERS = 3;

/**
 * Who keeps snapshots of Kubernetes, which hold all of its secrets: its servers, and while those are fewer than three,
 * nodes that have the data of the whole cluster anyway. Pure.
 */
export function keepersAmong(
  servers: readonly string[],
  consensus: Pick<Consensus, 'voters' | 'learners'> | undefined,
): readonly string[] {
  const { voters = [], learners = [] } = consensus ?? {};
  const others = [...voters, ...learners].filter((id) => !servers.includes(id));
  return [...servers, ...others.slice(0, Math.max(0, KEEPERS - servers.length))];
}
