/**
 * WireGuard ignores a handshake whose timestamp is not later than the last one from that peer (its protocol's defence
 * against replays). A node whose clock went back, by a step or a reboot, could begin no session until it has caught up.
 * Its card shows the change, and the others forget its timestamp by removing the peer and adding it again.
 */
import type { Card } from '../../base/records/card.ts';
import type { Dump } from './config.ts';

interface ClockResets {
  /**
   * Remove the peers whose clock was set since the last call.
   *
   * @param configure gives WireGuard the kept peers; after a failure the next call tries again
   * @returns what WireGuard has then, and the public keys of the removed peers
   */
  apply(
    cards: readonly { readonly card: Pick<Card, 'meshKey' | 'bootedAt'> }[],
    dump: Dump,
    configure: (dump: Dump, kept: Dump['peers']) => Promise<unknown>,
  ): Promise<{ readonly dump: Dump; readonly removed: ReadonlySet<string> }>;
}

export function createClockResets(): ClockResets {
  /** By public key. */
  let known: ReadonlyMap<string, number | undefined> = new Map();
  return {
    async apply(cards, dump, configure) {
      const now = new Map(cards.map(({ card }) => [card.meshKey, card.bootedAt]));
      const keys = dump.peers.map(({ publicKey }) => publicKey);
      const removed = new Set(keys.filter((key) => isOther(known.get(key), now.get(key))));
      const kept = dump.peers.filter(({ publicKey }) => !removed.has(publicKey));
      if (removed.size > 0) await configure(dump, kept);
      known = now;
      return { dump: removed.size > 0 ? { ...dump, peers: kept } : dump, removed };
    },
  };
}

/** Also a later start: it may still lie before the last handshake. Older agents tell none. */
function isOther(before: number | undefined, now: number | undefined): boolean {
  return before !== undefined && now !== undefined && before !== now;
}
