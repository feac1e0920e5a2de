import * as path from 'node:path';
import { createEtcdClient } from '../../../cluster/etcd/client.ts';
import { tlsFromFiles } from '../../../cluster/etcd/tls-files.ts';

/** Where k3s serves HTTP of its etcd: on the machine only. */
const ENDPOINT = 'https://127.0.0.1:2382';
const CALL_MS = 5_000;

/**
 * Write a snapshot of the database of the server on this node.
 *
 * @param data folder of k3s
 * @throws EtcdError; AgentError of the disk
 */
export async function readDatabase(data: string, file: string, signal: AbortSignal) {
  const tls = (name: string) => path.join(data, 'server', 'tls', 'etcd', name);
  const client = createEtcdClient({
    endpoints: () => [ENDPOINT],
    tls: tlsFromFiles(() => ({
      ca: tls('server-ca.crt'),
      certificate: tls('client.crt'),
      key: tls('client.key'),
      generation: 0,
    })),
    timeoutMs: CALL_MS,
  });
  try {
    return await client.snapshot(ENDPOINT, file, signal);
  } finally {
    await client.close();
  }
}
