/** Up to so many nodes, each change is handled at once, by everybody. */
export const FEW_NODES = 8;

const REST_OF_A_NODE_MS = 4;
const LONGEST_REST_MS = 2_000;

/**
 * The rest after a pass whose cost grows with the cluster. It grows too, so that a burst of changes takes the same share
 * of a processor at any size. Pure.
 */
export function restFor(nodes: number): number {
  return nodes <= FEW_NODES ? 0 : Math.min(LONGEST_REST_MS, nodes * REST_OF_A_NODE_MS);
}
