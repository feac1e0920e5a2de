/** Each node applies a change of the accounts itself; a command asks them all whether they have. */
import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { callNode, nodesSeenIn } from '../discovery/call-node.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import { allCardsOf, ownCardOf } from '../discovery/own-card.ts';
import type { View } from '../engine/controller.ts';

interface ConfirmationDeps {
  readonly channel: Pick<PeerChannel, 'handle' | 'call'>;
  readonly get: View['get'];
  /** Of this node, see `createAccounts`. */
  readonly here: {
    isOpen(id: number): Promise<boolean>;
    hasWritten(revision: string): boolean;
  };
}

/** Each returns names of nodes. */
export interface Confirmations {
  /** Waits until all have written the revision that closes an account, and it has no session. @returns those that have not */
  loggedOut(id: number, revision: string): Promise<readonly string[]>;
  /** Waits until the living nodes have written a revision of the accounts. @returns those that have not in time */
  written(revision: string): Promise<readonly string[]>;
  /** The living nodes whose agents know neither chosen ids nor names with dots. */
  outdated(): Promise<readonly string[]>;
}

const KIND = 'account';
/** Agents that know no revision require an id, and answer without `isWritten`. */
const NOBODY = 0;
const question = z.object({
  id: z.int(),
  revision: z
    .string()
    .regex(/^\d{1,20}$/)
    .optional(),
});
const answer = z.object({ isOpen: z.boolean(), isWritten: z.boolean().optional() });
type Question = z.infer<typeof question>;
type Answer = z.infer<typeof answer>;

/** Programs that do not end are killed before. */
const LIMIT_MS = 20_000;
const AGAIN_MS = 500;
/** A node holds its answer back until it has written the revision, at most this long. */
const HOLD_MS = 2_000;
const LOOK_MS = 20;

export function createConfirmations({ channel, get, here }: ConfirmationDeps): Confirmations {
  const answerHere = async ({ id, revision = '0' }: Question): Promise<Answer> => {
    const endMs = clock.monotonicMs() + HOLD_MS;
    while (!here.hasWritten(revision) && clock.monotonicMs() < endMs) await clock.pause(LOOK_MS);
    return { isOpen: id !== NOBODY && (await here.isOpen(id)), isWritten: here.hasWritten(revision) };
  };
  channel.handle(KIND, (_peer, body) => answerHere(question.parse(body)));

  /** Undefined when the node is silent. */
  const ask = async (node: string, asked: Question): Promise<Answer | undefined> => {
    if (node === ownCardOf({ get })?.id) return answerHere(asked);
    const nodes = nodesSeenIn({ get });
    const called = await callNode(channel, nodes, node, KIND, asked).catch((error: unknown) =>
      expected(error, 'node.silent'),
    );
    return answer.safeParse(called).data;
  };

  const members = () => (get('gossip')?.members ?? []).filter(({ status }) => status !== 'left');
  const living = () => members().flatMap(({ id, status }) => (status === 'alive' ? [id] : []));
  const namesOf = (nodes: readonly string[]) => {
    const names = new Map(allCardsOf({ get }).map((card) => [card.id, card.name]));
    return nodes.map((node) => names.get(node) ?? node);
  };

  /** Asks each living node until it agrees. @returns the nodes that have */
  const agreeing = async (asked: Question, agrees: (said: Answer) => boolean): Promise<Set<string>> => {
    const endMs = clock.monotonicMs() + LIMIT_MS;
    const agreed = new Set<string>();
    const open = () => living().filter((node) => !agreed.has(node));
    for (;;) {
      await Promise.all(
        open().map(async (node) => {
          const said = await ask(node, asked);
          if (said !== undefined && agrees(said)) agreed.add(node);
        }),
      );
      if (open().length === 0 || clock.monotonicMs() >= endMs) return agreed;
      await clock.pause(AGAIN_MS);
    }
  };

  return {
    async loggedOut(id, revision) {
      const agreed = await agreeing({ id, revision }, (said) => !said.isOpen && said.isWritten !== false);
      return namesOf(members().flatMap((node) => (agreed.has(node.id) ? [] : [node.id])));
    },
    async written(revision) {
      const agreed = await agreeing({ id: NOBODY, revision }, ({ isWritten }) => isWritten !== false);
      return namesOf(living().filter((node) => !agreed.has(node)));
    },
    async outdated() {
      const nodes = living();
      const said = await Promise.all(nodes.map((node) => ask(node, { id: NOBODY, revision: '0' })));
      return namesOf(nodes.filter((_, at) => said[at] !== undefined && said[at].isWritten === undefined));
    },
  };
}
