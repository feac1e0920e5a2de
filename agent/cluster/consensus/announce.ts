import { expected } from '../../base/errors.ts';
import { callNode } from '../discovery/call-node.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import type { Durable } from '../genesis/durable.ts';
import type { Inputs } from './inputs.ts';

/**
 * A vote for a genesis is on the voter's card, which gossip takes seconds to spread. Every call shows the caller's card:
 * so a founder calls those who are to vote, and they call the founder. A lost call leaves it to gossip.
 */
export function createAnnouncer(channel: Pick<PeerChannel, 'call'>) {
  let announced: string | undefined;
  return (inputs: Inputs, durable: Durable, present: readonly string[]): void => {
    if (announced === inputs.shown) return;
    announced = inputs.shown;
    for (const id of whoWaits(inputs, durable, present))
      void callNode(channel, inputs, id, 'card', {}).catch((error) => expected(error, 'node.silent'));
  };
}

/** The nodes that wait for the vote on this node's card. Pure. */
export function whoWaits(
  { self, shown }: Pick<Inputs, 'self' | 'shown'>,
  { genesis, clusterId }: Durable,
  present: readonly string[],
): readonly string[] {
  if (genesis === undefined || genesis.uuid !== shown || clusterId !== undefined) return [];
  return genesis.founder === self ? present : present.filter((id) => id === genesis.founder);
}
