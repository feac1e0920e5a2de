import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { callNode } from '../discovery/call-node.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import { allCardsOf, ownCardOf } from '../discovery/own-card.ts';
import type { View } from '../engine/controller.ts';

interface LogoutDeps {
  readonly channel: Pick<PeerChannel, 'handle' | 'call'>;
  readonly get: View['get'];
  /** Of this node, see `createAccounts`. */
  readonly isOpen: (id: number) => Promise<boolean>;
}

const KIND = 'account';
const question = z.object({ id: z.int() });
const answer = z.object({ isOpen: z.boolean() });
/** Programs that do not end are killed before. */
const LIMIT_MS = 20_000;
const LOOK_MS = 500;

/**
 * Waits until a closed account can log in nowhere and has no session: each node ends those itself.
 *
 * @returns a function from an id to the names of the nodes that have not confirmed it
 */
export function createLogout({
  channel,
  get,
  isOpen,
}: LogoutDeps): (id: number) => Promise<readonly string[]> {
  channel.handle(KIND, async (_peer, body) => ({ isOpen: await isOpen(question.parse(body).id) }));

  const isOpenOn = async (node: string, id: number): Promise<boolean> => {
    if (node === ownCardOf({ get })?.id) return isOpen(id);
    const nodes = { cards: get('cards') ?? [], gossip: get('gossip') };
    const called = await callNode(channel, nodes, node, KIND, { id }).catch((error: unknown) =>
      expected(error, 'node.silent'),
    );
    return answer.safeParse(called).data?.isOpen ?? true;
  };

  return async (id) => {
    const endMs = clock.monotonicMs() + LIMIT_MS;
    for (;;) {
      const members = (get('gossip')?.members ?? []).filter(({ status }) => status !== 'left');
      const found = await Promise.all(
        members.map(async ({ id: node, status }) => ({
          ...{ node, isAlive: status === 'alive' },
          isOpen: status !== 'alive' || (await isOpenOn(node, id)),
        })),
      );
      const open = found.filter((one) => one.isOpen);
      if (!open.some(({ isAlive }) => isAlive) || clock.monotonicMs() >= endMs) {
        const names = new Map(allCardsOf({ get }).map((card) => [card.id, card.name]));
        return open.map(({ node }) => names.get(node) ?? node);
      }
      await clock.pause(LOOK_MS);
    }
  };
}
