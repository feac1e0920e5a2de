import { expected } from '../../base/errors.ts';
import type { Paths } from '../../base/paths.ts';
import { aliveIn, callNode } from '../../cluster/discovery/call-node.ts';
import type { PeerChannel } from '../../cluster/discovery/channel/channel.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { Resources } from '../../cluster/engine/resources.ts';
import type { Store } from '../../cluster/engine/store.ts';
import type { NodeWorkload, RoleContext } from '../contract/workload.ts';

/** Has the workloads of this node answer what roles ask of all nodes, and asks for the roles here. */
export function askNodes(
  channel: Pick<PeerChannel, 'call' | 'handle'>,
  { get }: Pick<Store<Resources>, 'get'>,
  workloads: readonly NodeWorkload[],
  paths: Paths,
): RoleContext['ask'] {
  const own = new Map(workloads.flatMap(({ answers = {} }) => Object.entries(answers)));
  for (const [kind, answer] of own) channel.handle(kind, ({ id }, body) => answer(id, body, paths, { get }));
  return async (kind, nodes, body = {}) => {
    const [cards, gossip] = [get('cards') ?? [], get('gossip')];
    const alive = aliveIn(gossip);
    const isAsked = (id: string) => alive.has(id) && (nodes?.includes(id) ?? true);
    const others = cards.map(({ card }) => card.id).filter(isAsked);
    const answers = await Promise.all(
      others.map((id) =>
        callNode(channel, { cards, gossip }, id, kind, body).catch((error: unknown) =>
          expected(error, 'node.silent'),
        ),
      ),
    );
    const isAskedToo = nodes?.includes(ownCardOf({ get })?.id ?? '') ?? true;
    return [
      isAskedToo ? await own.get(kind)?.(undefined, body, paths, { get }) : undefined,
      ...answers,
    ].filter((answer) => answer !== undefined);
  };
}
