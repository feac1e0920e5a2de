import { AgentError } from '../../base/errors.ts';
import type { View } from '../engine/controller.ts';
import type { Gossip, KnownCard } from '../engine/resources.ts';
import type { PeerChannel } from './channel/channel.ts';
import type { Target } from './channel/types.ts';

/** By what a node is found. */
export interface NodesSeen {
  readonly cards: readonly KnownCard[];
  readonly gossip: Gossip | undefined;
}

export function nodesSeenIn({ get }: Pick<View, 'get'>): NodesSeen {
  return { cards: get('cards') ?? [], gossip: get('gossip') };
}

const living = new WeakMap<Gossip, ReadonlySet<string>>();

/** Ids, once for each list of members: a question to each of a thousand nodes looks at them again and again. */
export function aliveIn(gossip: Gossip | undefined): ReadonlySet<string> {
  if (gossip === undefined) return new Set();
  return living.getOrInsertComputed(
    gossip,
    ({ members }) => new Set(members.filter(({ status }) => status === 'alive').map(({ id }) => id)),
  );
}

/** Where the agent of a node listens. @throws AgentError `node.silent` when nobody knows */
export function targetOf({ cards, gossip }: NodesSeen, id: string): Target {
  const known = cards.find(({ card }) => card.id === id);
  const seen = gossip?.members.find((member) => member.id === id)?.address;
  const address = known?.address ?? seen ?? known?.card.addresses[0];
  if (known === undefined || address === undefined) throw silent(id, 'its address is not known');
  return { address, port: known.card.ports.peer };
}

/** Ask a node that we know by its card. @throws AgentError `node.silent` when that node does not answer, or another one does */
export async function callNode(
  channel: Pick<PeerChannel, 'call'>,
  nodes: NodesSeen,
  id: string,
  kind: string,
  body: unknown,
): Promise<unknown> {
  const called = await channel.call(targetOf(nodes, id), kind, body);
  // Another machine may have the address by now.
  if (called.peer?.id !== id)
    throw silent(id, called.failed ?? called.refused?.reason ?? 'another node answered');
  return called.answer;
}

function silent(id: string, evidence: string): AgentError {
  return new AgentError({
    code: 'node.silent',
    exit: 'notRunning',
    message: `${id} does not answer`,
    evidence,
  });
}
