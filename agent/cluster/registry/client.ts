import type { Consensus } from '../engine/resources.ts';
import { createEtcdClient } from '../etcd/client.ts';
import type { Limit } from '../etcd/limit.ts';
import { tlsFromFiles } from '../etcd/tls-files.ts';
import type { EtcdClient } from '../etcd/types.ts';

/** Of all clients in this process: that of the roles is the first to notice a dead voter. */
const suspects = new Set<string>();

/**
 * A client of the cluster's etcd that goes where the voters are: for the registry, the roles and the API.
 *
 * @param consensus the resource as it is now
 */
export function createClusterClient(consensus: () => Consensus | undefined, timeoutMs: Limit): EtcdClient {
  return createEtcdClient({
    endpoints: () => consensus()?.endpoints ?? [],
    tls: tlsFromFiles(() => consensus()?.tls),
    timeoutMs,
    suspects,
  });
}
