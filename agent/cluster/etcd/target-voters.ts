/** One voter below 3 nodes, with a copy beside it from two on; three below 7, else five. Pure. */
export function targetVoters(nodes: number): number {
  return nodes < 3 ? 1 : nodes < 7 ? 3 : 5;
}
