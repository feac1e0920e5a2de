/** Builds the founder's new state beside the running one: whatever fails here changes nothing. */
import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { USUAL } from '../../../base/config/steps.ts';
import { AgentError } from '../../../base/errors.ts';
import { files, folders, programs } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import { PREFIX } from '../../../base/records/keys.ts';
import { authorityFrom } from '../../../cluster/consensus/certificates/authority.ts';
import { ensureCertificates } from '../../../cluster/consensus/certificates/files.ts';
import { dataFolder } from '../../../cluster/consensus/data.ts';
import { awaited, installedRelease } from '../../../cluster/consensus/local-etcd.ts';
import { createEtcdClient } from '../../../cluster/etcd/client.ts';
import { clientUrlOf, memberArgv, memberConfig, peerUrlOf } from '../../../cluster/etcd/config.ts';
import { tlsFromFiles } from '../../../cluster/etcd/tls-files.ts';
import type { EtcdClient } from '../../../cluster/etcd/types.ts';
import { storesFolder } from '../../../runtime/replica/stores.ts';
import { keepMembership } from '../../k3s/membership.ts';
import { newSeats, type Seats } from '../../k3s/seats.ts';
import { kubeFolder } from '../../k3s/snapshots/keeper.ts';
import { type Manifest, PARTS } from '../manifest.ts';
import type { Site } from './operations.ts';
import { INCOMING } from './order.ts';
import { rewriteFor } from './rewrite.ts';

/** The node's own etcd has the same ports on 127.0.0.1. */
const LOOPBACK = '127.0.0.2';
const LIMIT_MS = 600_000;

/** @param work holds the unpacked backup. @throws AgentError `restore.database`, and of the disk */
export async function prepareState(
  paths: Pick<Paths, 'state'>,
  work: string,
  manifest: Manifest,
  site: Site,
  signal: AbortSignal,
): Promise<void> {
  const state = path.join(work, INCOMING);
  const { founder, uuid } = site.genesis;
  await files.makeFolder(state, 0o700);
  if (Object.keys(manifest.states).length > 0)
    await folders.move(storesFolder({ state: work }), storesFolder({ state }));
  let seats: Seats | undefined;
  if (manifest.kubernetes !== undefined) {
    seats = { cluster: manifest.kubernetes.cluster, servers: newSeats([founder]), begun: true };
    await files.makeFolder(kubeFolder({ state }), 0o700);
    await folders.move(path.join(work, PARTS.kubernetes), path.join(kubeFolder({ state }), 'restored.db'));
    const snapshot = path.join(kubeFolder(paths), 'restored.db');
    await keepMembership({ state }, { ...manifest.kubernetes, seat: seats.servers[founder], snapshot });
  }
  const peerUrl = peerUrlOf(site.meshAddress, site.peerPort);
  const { code, stderr } = await programs.run(
    [
      '/usr/bin/etcdctl',
      ...['snapshot', 'restore', path.join(work, PARTS.etcd), `--data-dir=${dataFolder(state)}`],
      ...[`--name=${founder}`, `--initial-cluster=${founder}=${peerUrl}`],
      ...[`--initial-cluster-token=${uuid}`, `--initial-advertise-peer-urls=${peerUrl}`],
    ],
    { environment: { ETCDCTL_API: '3' }, timeoutMs: LIMIT_MS, signal },
  );
  if (code !== 0) throw unusable(stderr);
  await withPrivateEtcd(work, site, signal, async (etcd) => {
    const { kvs } = await etcd.range(PREFIX, { prefix: true });
    const values = new Map(kvs.map(({ key, value }) => [key, value]));
    for (const change of rewriteFor(site, manifest, values, seats))
      await etcd.txn({ compare: [], success: [change] });
  });
  await programs.runOk(['sync', '--file-system', state], { timeoutMs: LIMIT_MS, signal });
}

/** Runs etcd on the prepared data, under an authority that nobody else has. */
export async function withPrivateEtcd<T>(
  work: string,
  site: Site,
  signal: AbortSignal,
  use: (etcd: EtcdClient) => Promise<T>,
): Promise<T> {
  const { peerPort, clientPort, genesis } = site;
  const node = { nodeId: genesis.founder, meshAddress: LOOPBACK };
  const { files: tls } = await ensureCertificates(path.join(work, 'tls'), {
    ...node,
    authorities: [authorityFrom(randomBytes(32))],
  });
  const endpoint = clientUrlOf(LOOPBACK, clientPort);
  const config = memberConfig({
    ...{ ...node, peerPort, clientPort, tls, token: genesis.uuid, release: await installedRelease() },
    dataFolder: dataFolder(path.join(work, INCOMING)),
    members: { [node.nodeId]: peerUrlOf(LOOPBACK, peerPort) },
    state: 'existing',
    timers: USUAL,
  });
  const file = path.join(work, 'etcd.json');
  await files.writeVolatile(
    file,
    JSON.stringify({ ...JSON.parse(config), 'listen-client-urls': endpoint }),
    0o600,
  );
  const done = new AbortController();
  const over = AbortSignal.any([signal, done.signal]);
  // It is killed at the end: each write is in its log by then.
  const output = programs
    .run(['setpriv', '--pdeathsig=KILL', ...memberArgv(file)], { timeoutMs: LIMIT_MS, signal: over })
    .then(({ stderr }) => stderr, String)
    .finally(() => done.abort());
  const etcd = createEtcdClient({
    endpoints: () => [endpoint],
    tls: tlsFromFiles(() => ({ ...tls, generation: 0 })),
    timeoutMs: 30_000,
  });
  over.addEventListener('abort', () => void etcd.close());
  try {
    if (!(await awaited(() => etcd.health(endpoint), LIMIT_MS, over))) throw unusable(await output);
    return await use(etcd);
  } finally {
    done.abort();
    await output;
  }
}

function unusable(output: string): AgentError {
  return new AgentError({
    code: 'restore.database',
    exit: 'notDone',
    message: 'etcd cannot load the database of the backup; the cluster is unchanged',
    evidence: output.trim().split('\n').slice(-3).join('\n'),
    fix: 'check the free disk space, and use an image at least as new as the one that took the backup',
  });
}
