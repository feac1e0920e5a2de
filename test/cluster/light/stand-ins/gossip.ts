/** Stand-in for Serf: one list of members, which all nodes get at the same time. It sends no packets, and never errs. */
import { clock } from '../../../../agent/base/host.ts';
import { cardHash } from '../../../../agent/cluster/discovery/card.ts';
import type { Controller } from '../../../../agent/cluster/engine/controller.ts';
import type { Member } from '../../../../agent/cluster/engine/resources.ts';
import { selfIn } from '../../../../agent/cluster/engine/self.ts';

export type Announcement = Omit<Member, 'sinceMs'>;

/** The list as the nodes of one process see it. */
export interface Gossip {
  hear(news: readonly Announcement[]): void;
  /** @param isPassive changes of the list cause no pass: see `thin.ts` */
  controllerFor(address: string, isPassive: boolean): Controller;
  members(): readonly Member[];
}

export function createGossip(announce: (member: Announcement) => void): Gossip {
  const known = new Map<string, Member>();
  const nudges = new Set<() => void>();
  let members: readonly Member[] = [];
  return {
    members: () => members,
    hear(news) {
      for (const member of news) {
        const before = known.get(member.id);
        const sinceMs = before?.status === member.status ? before.sinceMs : clock.monotonicMs();
        known.set(member.id, { ...member, sinceMs });
      }
      members = [...known.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
      for (const nudge of nudges) nudge();
    },
    controllerFor(address, isPassive) {
      let announced = '';
      let nudge = () => {};
      return {
        name: 'gossip',
        inputs: ['ownCard'],
        outputs: ['gossip'],
        async reconcile(view) {
          const [self, card] = [selfIn(view), view.get('ownCard')];
          if (self === undefined || card === undefined) return {};
          ({ nudge } = view);
          if (!isPassive) nudges.add(nudge);
          const { gossip, discovery } = self.settings;
          const tags = { card: cardHash(card), peer: String(discovery.port) };
          if (tags.card !== announced)
            announce({ id: self.identity.id, address, port: gossip.port, status: 'alive', tags });
          announced = tags.card;
          return { outputs: { gossip: { running: true, members, advertise: address } } };
        },
        close: async () => void nudges.delete(nudge),
      };
    },
  };
}
