import { AgentError } from '../../base/errors.ts';
import { count } from '../../base/plural.ts';
import { REKEY } from '../../cluster/discovery/channel/answering.ts';
import type { PeerChannel } from '../../cluster/discovery/channel/channel.ts';
import type { Controller, FoundCondition, Outcome, View } from '../../cluster/engine/controller.ts';
import type { HaltReason } from '../../cluster/engine/halt-reason.ts';
import type { KnownCard } from '../../cluster/engine/resources.ts';
import { fingerprint } from '../../node/identity/keys.ts';

interface Eviction {
  readonly controller: Controller;
  /**
   * Whether the registry or a majority of the voters says that this node was evicted, and no node has accepted it
   * since.
   */
  reason(): HaltReason | undefined;
}

const ASK_MS = 5_000;
const AT_ONCE = 3;

/** What one node answered; `evicted` only when it has signed that. */
type Said = 'evicted' | 'answered' | undefined;

/**
 * All nodes refuse an evicted node, so it would wait for a quorum forever. It halts when the registry lists it, or
 * when a majority of the voters that it last knew signs the eviction: a single member may be a stolen machine, which
 * could stop every isolated node. It resumes when a node accepts it as a member. Only nodes with a valid card are
 * asked.
 */
export function createEviction(channel: Pick<PeerChannel, 'call'>): Eviction {
  let evictedBy: string | undefined;
  let turn = 0;
  /** The last answer of each known voter. */
  const voices = new Map<string, Said>();

  async function ask({ card, address }: KnownCard, key: Buffer | undefined): Promise<Said> {
    const target = address ?? card.addresses[0];
    if (target === undefined) return undefined;
    const place = { address: target, port: card.ports.peer };
    let called = await channel.call(place, 'card', {});
    // The eviction has replaced the key.
    if (called.refused?.code === 'other-key' && key !== undefined)
      called = await channel.call(place, REKEY, {}, { replaced: fingerprint(key) });
    if (called.refused?.code === 'evicted' && called.refused.by === card.id) return 'evicted';
    return called.peer?.id === card.id ? 'answered' : undefined;
  }

  return {
    controller: {
      name: 'eviction',
      inputs: ['facts', 'consensus', 'registry', 'cards'],
      outputs: [],
      whileHalted: true,
      async reconcile(view): Promise<Outcome> {
        const named = isNamed(view);
        if (evictedBy === undefined && !named && !isCutOff(view)) {
          voices.clear();
          return {};
        }
        const cards = view.get('cards') ?? [];
        const voters = view.get('consensus')?.lastVoters ?? [];
        const asked = candidates(cards, voters, turn);
        turn += AT_ONCE;
        const key = view.get('clusterKey')?.current;
        const answers = await Promise.all(
          asked.map(async (known) => ({ known, said: await ask(known, key) })),
        );
        for (const { known, said } of answers) {
          // Silence takes nothing back.
          if (said !== undefined) voices.set(known.card.id, said);
        }
        const saying = voters.filter((id) => voices.get(id) === 'evicted');
        const nameOf = (id: string) => cards.find(({ card }) => card.id === id)?.card.name ?? id;
        const isMajority = saying.length > voters.length / 2;
        // Some nodes may have an older registry than others.
        if (isMajority) evictedBy = saying.map(nameOf).join(', ');
        else if (answers.some(({ said }) => said === 'answered')) evictedBy = undefined;
        else if (named) evictedBy ??= "the cluster's registry";
        const claimed = saying.length > 0 && evictedBy === undefined;
        return {
          conditions: claimed ? [claim(saying.map(nameOf), voters.length)] : [],
          againMs: ASK_MS,
        };
      },
    },
    reason: () =>
      evictedBy === undefined
        ? undefined
        : {
            code: 'node.evicted',
            condition: {
              code: 'node.evicted',
              state: 'failed',
              summary: 'this node was evicted from its cluster',
              evidence: `according to ${evictedBy}`,
              endedBy:
                'run node-agent readmit NODE on a member to return, or node-agent reset --yes here to start as a new node',
            },
          },
  };
}

/** All known voters, and some of the other nodes in rotation. */
function candidates(cards: readonly KnownCard[], voters: readonly string[], turn: number): KnownCard[] {
  const [voting, others] = [true, false].map((votes) =>
    cards.filter(({ card }) => voters.includes(card.id) === votes),
  ) as [KnownCard[], KnownCard[]];
  const some = Array.from({ length: Math.min(AT_ONCE, others.length) }, (_, index) => {
    return others[(turn + index) % others.length] as KnownCard;
  });
  return [...voting, ...some];
}

function claim(names: readonly string[], voters: number): FoundCondition {
  return {
    code: 'node.eviction-claimed',
    state: 'waiting',
    summary: `this node was evicted according to ${names.join(', ')}; waiting for a majority of ${count(voters, 'voter')} to confirm`,
    endedBy: 'run node-agent members on another node to check',
  };
}

function isNamed(view: View): boolean {
  const identity = view.get('facts')?.identity;
  if (identity === undefined || identity instanceof AgentError) return false;
  return view.get('registry')?.evicted.includes(identity.id) === true;
}

/** In a cluster, and without its quorum. */
function isCutOff(view: View): boolean {
  const consensus = view.get('consensus');
  return consensus?.genesis !== undefined && consensus.confirmed && !consensus.quorum;
}
