/**
 * Each node sends its own connections to the API's address to one server that works, by a rule of nftables. That spreads
 * the nodes over the servers, and nobody waits for the lease of a dead holder. A node without a rule reaches the holder.
 */

import { expected } from '../../base/errors.ts';
import { allCardsOf } from '../../cluster/discovery/own-card.ts';
import { nft } from '../../cluster/mesh/nftables.ts';
import { rank } from '../../runtime/contract/rank.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { apiAddress, BALANCE_TABLE, PORTS } from './config.ts';
import { connectionTo } from './kube-connection.ts';
import { placesIn } from './membership.ts';
import { isServerReady, serversIn } from './seats.ts';

/** Whether the server with this address answers the request with 200. */
type Probe = (address: string, resource: '/readyz' | '/ping') => Promise<boolean>;

const PROBE_MS = 1_500;

/** @returns what a node with pods calls in each pass, and what it calls when k3s starts: the rule may be gone then */
export function createBalance() {
  const connections = new Map<string, ReturnType<typeof connectionTo>>();
  let loaded: { readonly server: string | undefined } | undefined;
  return {
    forget(): void {
      loaded = undefined;
    },
    async tend(context: NodeContext, signal: AbortSignal): Promise<void> {
      const probe: Probe = async (address, resource) => {
        const connection = connections.getOrInsertComputed(address, () =>
          connectionTo(placesIn(context.paths).data, `https://${address}:${PORTS.api}`, 'kubelet', PROBE_MS),
        );
        return (
          (await connection.ask('GET', resource).catch((error) => expected(error, 'k3s.')))?.status === 200
        );
      };
      const isServer = isServerReady(context.view);
      const server = isServer ? context.address : await chooseServer(serversFor(context), probe);
      if (loaded !== undefined && loaded.server === server) return;
      await nft(['-f', '-'], renderRule(apiAddress(context.settings), server), signal);
      loaded = { server };
    },
  };
}

/**
 * The first one that is ready. During an election of their etcd none is: then the first one that runs.
 *
 * @param servers addresses, the preferred one first
 */
export async function chooseServer(servers: readonly string[], probe: Probe): Promise<string | undefined> {
  const [preferred] = servers;
  if (preferred === undefined || (await probe(preferred, '/readyz'))) return preferred;
  const first = async (resource: Parameters<Probe>[1]) =>
    servers[(await Promise.all(servers.map((address) => probe(address, resource)))).indexOf(true)];
  const [ready, running] = await Promise.all([first('/readyz'), first('/ping')]);
  return ready ?? running;
}

/** In another order on each node, and without those that gossip knows to be gone. */
function serversFor({ view, me }: NodeContext): readonly string[] {
  const isGone = (id: string) =>
    view.get('gossip')?.members.some((it) => it.id === id && it.status !== 'alive');
  const seated = serversIn(view).filter((id) => id !== me && !isGone(id));
  return allCardsOf(view)
    .filter(({ id }) => seated.includes(id))
    .toSorted((one, other) => (rank(me, one.id) < rank(me, other.id) ? -1 : 1))
    .map(({ meshAddress }) => meshAddress);
}

/** Open connections stay where they are. */
function renderRule(api: string, server: string | undefined): string {
  const removal = `add table ${BALANCE_TABLE}\ndelete table ${BALANCE_TABLE}\n`;
  if (server === undefined) return removal;
  return `${removal}table ${BALANCE_TABLE} {
  chain api {
    type nat hook output priority -100; policy accept;
    ip daddr ${api} tcp dport ${PORTS.api} dnat to ${server}
  }
}
`;
}
