import { PREFIX, QUIET_ACKS, STATES } from '../../base/records/keys.ts';
import type { EtcdClient } from '../etcd/types.ts';

/** The keys of consensus in etcd; all others belong to the registry. */
export const GENESIS_KEY = `${PREFIX}genesis`;
export const wishKey = (wish: Wish, id: string) => `${PREFIX}${wish}/${id}`;

/** Keys of the agents that no relay shows to workers: a relay of any version passes only `/clusteros/`. */
export const CORE_ONLY = '/clusteros-core/v1/';

/** Whether agents write it by themselves, in any cluster. Pure. */
export function isAgentsKey(key: string): boolean {
  return [PREFIX, STATES, QUIET_ACKS, CORE_ONLY].some((prefix) => key.startsWith(prefix));
}

const WISHES = ['leaving', 'evicted', 'lost'] as const;
/** Why a node should not be a member: it leaves, was evicted, or has lost its data. */
export type Wish = (typeof WISHES)[number];

/** The ids of the nodes, as of one moment. */
export async function readWishes(client: Pick<EtcdClient, 'txn'>): Promise<Record<Wish, Set<string>>> {
  const found: Record<Wish, Set<string>> = { leaving: new Set(), evicted: new Set(), lost: new Set() };
  const { responses } = await client.txn({
    compare: [],
    success: WISHES.map((wish) => {
      return { kind: 'range', key: wishKey(wish, ''), prefix: true, keysOnly: true, limit: 2_000 };
    }),
  });
  for (const [index, wish] of WISHES.entries()) {
    const response = responses[index];
    if (response?.kind !== 'range') continue;
    for (const { key } of response.kvs) found[wish].add(key.slice(wishKey(wish, '').length));
  }
  return found;
}

/** The UUID in a genesis as it stands in etcd, or undefined. */
export function uuidIn(text: string): string | undefined {
  try {
    return (JSON.parse(text) as { uuid?: string } | null)?.uuid;
  } catch {
    // Another program wrote this value.
    return undefined;
  }
}
