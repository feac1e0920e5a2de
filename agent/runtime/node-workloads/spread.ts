import { unmet } from '../../base/config/labels.ts';
import { rank } from '../contract/rank.ts';
import type { Obstacle } from '../contract/workload.ts';
import type { ClusterFacts } from '../roles/cluster-facts.ts';

interface Spread {
  readonly name: string;
  /** `every`, `voters`, or a number. Workloads without this setting run on every node. */
  readonly nodes?: string;
  /** Labels that a node must have. */
  readonly where: string;
}

/**
 * Whether this node is one of those that run the workload, by its setting `nodes`. Every node comes to the same answer
 * without asking another. Of a number of nodes, a dead one is replaced by the next in order, and takes its place back when
 * it returns. Pure.
 */
export function isAmong(
  { name, nodes = 'every', where }: Spread,
  { me, voters, alive, nodes: known }: Pick<ClusterFacts, 'me' | 'voters' | 'alive' | 'nodes'>,
): true | Obstacle {
  if (nodes === 'every') return true;
  const endedBy = `no action needed; to run it here, change workloads.${name}.nodes`;
  if (nodes === 'voters')
    return voters.includes(me) || { reason: 'only voters run it, and this node is not a voter', endedBy };
  const present = new Set([...alive, me]);
  const order = known
    .filter(({ id, labels }) => present.has(id) && unmet(where, labels) === undefined)
    .map(({ id }) => ({ id, rank: rank(name, id) }))
    .sort((one, other) => (one.rank < other.rank ? -1 : 1));
  if (order.slice(0, Number(nodes)).some(({ id }) => id === me)) return true;
  return { reason: `${nodes} other ${nodes === '1' ? 'node runs' : 'nodes run'} it`, endedBy };
}
