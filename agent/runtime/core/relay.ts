import { RELAY_PORT } from '../../base/config/ports.ts';
import { httpsRelay } from '../../base/host.ts';
import { authorityCertificate, authorityFrom } from '../../cluster/consensus/certificates/authority.ts';
import { type LeafWish, mintLeaf } from '../../cluster/consensus/certificates/leaf.ts';
import { markOf } from '../../cluster/consensus/local-etcd.ts';
import type { Controller, FoundCondition, Outcome, View } from '../../cluster/engine/controller.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import type { TlsMaterial } from '../../cluster/etcd/types.ts';
import { caKeysOf, coreKeysOf, isRelayed, relayKeysOf } from '../../node/identity/key-uses.ts';
import type { Workload } from '../contract/workload.ts';
import { mayAsk, type Worker, withoutSecrets } from './relay-rules.ts';

const RETRY_MS = 5_000;

/** On the voters of a closed cluster: passes the requests of workers on to etcd, as far as `relay-rules.ts` allows. */
export function createRelay(workloads: readonly Workload[]): Controller {
  let listening: { readonly mark: string; close(): Promise<void> } | undefined;
  const close = async () => {
    const last = listening;
    listening = undefined;
    await last?.close();
  };
  return {
    name: 'relay',
    inputs: ['facts', 'clusterKey', 'mesh', 'consensus'],
    outputs: [],
    // A node that halts has no consensus, and so stops listening.
    whileHalted: true,
    async reconcile(view): Promise<Outcome> {
      const [key, self, mesh] = [view.get('clusterKey'), selfIn(view), view.get('mesh')];
      const serves = key && coreKeysOf(key).length > 0 && !isRelayed(key) && view.get('consensus')?.runsEtcd;
      if (!serves || self === undefined || !mesh?.ready || mesh.address === undefined) {
        await close();
        return {};
      }
      const upstreamPort = self.settings.consensus.client_port;
      const [clients, upstream] = [relayKeysOf(key), caKeysOf(key)];
      const mark = [mesh.address, upstreamPort, markOf(clients), markOf(upstream)].join();
      if (listening?.mark === mark) return {};
      await close();
      const wish = { nodeId: self.identity.id, meshAddress: mesh.address };
      try {
        const relay = await httpsRelay.listen({
          ...{ address: mesh.address, port: RELAY_PORT, upstreamPort },
          tls: { clients: materialOf(clients, wish), upstream: materialOf(upstream, wish) },
          headers: ['grpc-metadata-hasleader'],
          allows: (address, path, body) => mayAsk(workerAt(view, address, workloads), path, body),
          filter: withoutSecrets,
        });
        listening = { mark, close: relay.close };
        return {};
      } catch (error) {
        return { conditions: [notListening(error)], againMs: RETRY_MS };
      }
    },
    close,
  };
}

/** WireGuard takes a packet from a mesh address only by the key of its node. @throws Error for a stranger, who is cut off */
function workerAt(view: Pick<View, 'get'>, address: string, workloads: readonly Workload[]): Worker {
  const peer = view.get('mesh')?.peers.find((it) => it.address === address);
  if (peer === undefined || view.get('registry')?.evicted.includes(peer.id)) throw new Error('not a member');
  return {
    ...peer,
    // The mesh calls it otherwise while a former identity has the name.
    name: view.get('cards')?.find(({ card }) => card.id === peer.id)?.card.name ?? peer.name,
    isAlive: (node) =>
      view.get('gossip')?.members.some(({ id, status }) => id === node && status === 'alive') ?? true,
    mayKeep: (name, value, revision) =>
      view.get('registry')?.kept?.[name]?.revision === revision &&
      workloads.find((it) => it.name === name)?.mayKeep?.(view, peer.id, value) === true,
  };
}

/** @param caKeys the first signs */
function materialOf(caKeys: readonly Buffer[], wish: LeafWish): TlsMaterial {
  const [signer, ...others] = caKeys.map(authorityFrom);
  if (signer === undefined) throw new Error('a cluster key has an authority');
  return {
    ca: [signer, ...others].map((it) => authorityCertificate(it)).join(''),
    ...mintLeaf(signer, wish),
  };
}

function notListening(error: unknown): FoundCondition {
  return {
    code: 'core.relay',
    state: 'waiting',
    summary: `cannot listen for workers on port ${RELAY_PORT}`,
    evidence: error instanceof Error ? error.message : String(error),
    endedBy: `stop the process that listens there (ss -ltnp sport = ${RELAY_PORT}); the agent retries automatically`,
  };
}
