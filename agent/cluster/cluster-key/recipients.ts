import { shownCard, verifyCard } from '../discovery/card.ts';
import type { Consensus } from '../engine/resources.ts';
import type { RegisteredNode } from '../registry/registry.ts';
import type { Recipient } from './rotation-records.ts';

/**
 * Who gets the new key: registered, not evicted, with a card that its own identity has signed. What stands in etcd may
 * have been written by anyone who held the key: an unsigned mesh key could be a thief's. Pure.
 */
export function recipientsOf(
  nodes: readonly RegisteredNode[],
  evicted: readonly string[],
  range: string,
): readonly Recipient[] {
  return nodes.flatMap(({ id, signed }): Recipient[] => {
    const card = verifyCard(signed, { keys: 'trusted', range }).known?.card;
    // The card speaks for the node that it names, and for no other.
    return card?.id !== id || evicted.includes(id) ? [] : [{ id, meshKey: card.meshKey }];
  });
}

/** Names of the nodes whose agents would lose their cluster with a key that has a core secret. Pure. */
export function withoutCoreSupport(nodes: readonly RegisteredNode[], evicted: readonly string[]): string[] {
  return nodes.flatMap(({ id, signed }) => {
    const card = shownCard(signed);
    return card?.knowsCore || evicted.includes(id) ? [] : [card?.name ?? id];
  });
}

/** Ids of the nodes for which a new core secret is sealed: whichever of them recovers the cluster can go on. Pure. */
export function keepersIn(consensus: Pick<Consensus, 'voters' | 'learners'> | undefined): readonly string[] {
  return [...(consensus?.voters ?? []), ...(consensus?.learners ?? [])];
}
