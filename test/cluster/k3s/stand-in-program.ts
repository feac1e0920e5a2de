/**
 * A stand-in for k3s, where the real one cannot be had: it runs no pod. It keeps to what was measured of `k3s server` and
 * `k3s agent` as far as the agent depends on it: options, exits, certificates, the API of nodes, tokens, who may join
 * when (`store.ts`), and snapshots (`snapshot.ts`). Started as
 * `k3s server|agent --config FILE [--cluster-reset-restore-path=FILE] [--cluster-reset]`.
 */

import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import * as https from 'node:https';
import { createServer } from 'node:net';
import { networkInterfaces } from 'node:os';
import * as path from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import {
  authorityCertificate,
  authorityFrom,
} from '../../../agent/cluster/consensus/certificates/authority.ts';
import { mintLeaf } from '../../../agent/cluster/consensus/certificates/leaf.ts';
import { packed, serveSnapshots, unpacked } from './snapshot.ts';
import { type Change, changed, EMPTY, type Store } from './store.ts';

interface Config {
  readonly 'data-dir': string;
  readonly 'node-name': string;
  readonly 'node-ip': string;
  readonly 'flannel-iface': string;
  readonly 'node-label': readonly string[];
  readonly 'token-file': string;
  readonly 'agent-token-file'?: string;
  readonly 'cluster-init'?: boolean;
  readonly server?: string;
}

const PORT = 6443;
const [BEAT_MS, SILENT_MS, CALL_MS] = [1_000, 8_000, 2_000];

const [kind = '', , file = '', ...flags] = process.argv.slice(2);
// `k3s ctr images import FILE`: it has no containers, and takes every archive.
if (kind === 'ctr') process.exit(0);
const config = JSON.parse(readFileSync(file, 'utf8')) as Config;
const name = config['node-name'];
const token = readFileSync(config['token-file'], 'utf8').trim();
const agentToken = readFileSync(config['agent-token-file'] ?? config['token-file'], 'utf8').trim();
/** Of a service account, for everybody who asks. */
const adminToken = createHash('sha256').update(`admin ${token}`).digest('hex');
const folder = path.join(config['data-dir'], 'server');
const storeFile = path.join(folder, 'db', 'store.json');

function fail(message: string): never {
  process.stderr.write(`level=fatal msg="${message}"\n`);
  process.exit(1);
}

interface Asked {
  readonly token: string;
  readonly change?: Change;
  readonly store?: Store;
}

/** @returns undefined without an answer */
async function call(
  host: string,
  body: Asked,
  limitMs = CALL_MS,
): Promise<{ status: number; body: unknown } | undefined> {
  const text = JSON.stringify(body);
  const options = { host, port: PORT, path: '/stand-in', method: 'POST', rejectUnauthorized: false };
  try {
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      const request = https.request({ ...options, signal: AbortSignal.timeout(limitMs) }, resolve);
      request.on('error', reject);
      request.end(text);
    });
    return { status: answer.statusCode ?? 0, body: await json(answer) };
  } catch {
    return undefined;
  }
}

let store: Store = existsSync(storeFile) ? JSON.parse(readFileSync(storeFile, 'utf8')) : EMPTY;

function save(next: Store): void {
  store = next;
  mkdirSync(path.dirname(storeFile), { recursive: true });
  writeFileSync(`${storeFile}.new`, JSON.stringify(next));
  renameSync(`${storeFile}.new`, storeFile);
}

/** Members that did not answer are not asked again before then: etcd keeps connections, and knows at once. */
const silentUntil = new Map<string, number>();

/** The newest store of those that answer, and their names; undefined without a majority. */
async function quorum(): Promise<{ store: Store; answering: ReadonlySet<string> } | undefined> {
  const members = Object.entries(store.members);
  const seen = await Promise.all(
    members.map(async ([member, address]) => {
      if (member === name) return { member, store };
      if (Date.now() < (silentUntil.get(member) ?? 0)) return undefined;
      const answer = await call(address, { token });
      if (answer === undefined) silentUntil.set(member, Date.now() + 2 * CALL_MS);
      const other = answer?.status === 200 ? (answer.body as Store) : undefined;
      if (other !== undefined && other.id !== store.id) {
        process.stderr.write(`level=error msg="cluster ID mismatch with ${member}"\n`);
      }
      return other?.id === store.id ? { member, store: other } : undefined;
    }),
  );
  const found = seen.filter((one) => one !== undefined);
  if (found.length * 2 <= members.length) return undefined;
  const newest =
    found.map((one) => one.store).sort((one, other) => other.revision - one.revision)[0] ?? store;
  if (newest.revision > store.revision) save(newest);
  return { store: newest, answering: new Set(found.map(({ member }) => member)) };
}

/** One change at a time, by the first of the members that answer. */
let turn: Promise<unknown> = Promise.resolve();
function write(change: Change): Promise<{ status: number; body: unknown }> {
  const next = turn.then(async () => {
    const now = await quorum();
    if (now === undefined) return { status: 503, body: 'no quorum' };
    const [leader = name] = [...now.answering].sort();
    if (leader !== name) {
      const said = await call(now.store.members[leader] ?? '', { token, change }, 3 * CALL_MS);
      return said ?? { status: 503, body: 'no leader' };
    }
    const after = changed(now.store, change, now.answering);
    if (typeof after === 'string') return { status: 409, body: after };
    save(after);
    const others = [...now.answering].filter((member) => member !== name);
    await Promise.all(others.map((member) => call(now.store.members[member] ?? '', { token, store: after })));
    return { status: 200, body: after };
  });
  turn = next.catch(() => {});
  return next;
}

async function answer(request: IncomingMessage): Promise<{ status: number; body: unknown }> {
  if (request.url === '/stand-in') {
    const asked = (await json(request)) as Asked;
    const isServer = asked.token === token;
    if (!isServer && (asked.token !== agentToken || asked.change?.kind !== 'heartbeat')) {
      return { status: 401, body: 'not authorized' };
    }
    if (asked.change !== undefined) return write(asked.change);
    if (asked.store?.id === store.id && asked.store.revision > store.revision) save(asked.store);
    return { status: 200, body: store };
  }
  // Nobody is anonymous.
  const isKnown = request.headers.authorization === `Bearer ${adminToken}`;
  if (!isKnown && !(request.socket as import('node:tls').TLSSocket).authorized)
    return { status: 401, body: 'Unauthorized' };
  const now = await quorum();
  if (request.url === '/readyz') {
    return now === undefined
      ? { status: 500, body: '[-]etcd failed: reason withheld' }
      : { status: 200, body: 'ok' };
  }
  if (now === undefined) return { status: 500, body: 'etcdserver: request timed out' };
  const [, node] = /^\/api\/v1\/nodes\/([^/?]+)$/.exec(request.url ?? '') ?? [];
  if (request.method === 'DELETE' && node !== undefined) {
    return node in now.store.nodes
      ? write({ kind: 'delete', name: node })
      : { status: 404, body: 'not found' };
  }
  if (request.url?.endsWith('/token')) return { status: 201, body: { status: { token: adminToken } } };
  if (request.method === 'PATCH' && node !== undefined) {
    const { metadata } = (await json(request)) as { metadata: { labels: Record<string, string | null> } };
    return write({ kind: 'label', name: node, labels: metadata.labels });
  }
  return { status: 200, body: request.url?.includes('/nodes') ? tableOf(now.store) : NOTHING };
}

const NOTHING = { columnDefinitions: [], rows: [], items: [] };

const SERVER = { 'node-role.kubernetes.io/control-plane': 'true' };

function tableOf({ nodes, members }: Store) {
  const rows = Object.entries(nodes).map(([node, { labels, heardMs }]) => ({
    cells: [node, Date.now() - heardMs < SILENT_MS ? 'Ready' : 'NotReady'],
    object: { metadata: { name: node, labels: node in members ? { ...labels, ...SERVER } : labels } },
  }));
  return { kind: 'Table', columnDefinitions: [{ name: 'Name' }, { name: 'Status' }], rows };
}

function serve(): void {
  const authority = authorityFrom(createHash('sha256').update(token).digest());
  const [ca, leaf] = [
    authorityCertificate(authority),
    mintLeaf(authority, { nodeId: name, meshAddress: config['node-ip'] }),
  ];
  const tls = path.join(folder, 'tls');
  mkdirSync(tls, { recursive: true });
  for (const [pem, text] of [
    ['server-ca.crt', ca],
    ['client-admin.crt', leaf.certificate],
    ['client-admin.key', leaf.key],
  ] as const) {
    writeFileSync(path.join(tls, pem), text, { mode: 0o600 });
  }
  const options = { ca, cert: leaf.certificate, key: leaf.key, requestCert: true, rejectUnauthorized: false };
  https
    .createServer(options, (request, response) => {
      const broken = (error: unknown) => ({ status: 500, body: String(error) });
      void answer(request)
        .catch(broken)
        .then(({ status, body }) => {
          response.statusCode = status;
          response.end(typeof body === 'string' && request.url !== '/stand-in' ? body : JSON.stringify(body));
        });
    })
    .listen(PORT, '0.0.0.0');
  serveSnapshots(path.join(tls, 'etcd'), options, () => packed(store));
}

/** With the members of the snapshot it could never have a quorum: this one is alone. */
function restore(): void {
  if (config.server !== undefined) fail('cluster-reset is not supported with server');
  if (process.env.K3S_TOKEN !== token) {
    fail('server/token does not exist, please pass --token to complete the restoration');
  }
  const [from] = flags.flatMap((flag) => flag.split('--cluster-reset-restore-path=')[1] ?? []);
  const restored = from === undefined ? store : unpacked(readFileSync(from));
  if (restored.token !== digest(token))
    fail('bootstrap data already found and encrypted with different token');
  const id = randomBytes(8).toString('hex');
  save({ ...restored, id, members: { [name]: config['node-ip'] }, revision: restored.revision + 1 });
  process.stderr.write(
    'level=info msg="Managed etcd cluster membership has been reset, restart without it"\n',
  );
  process.exit(0);
}

function digest(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}

async function join(server: string): Promise<void> {
  const change = { kind: 'join', name, address: config['node-ip'] } as const;
  for (;;) {
    const answered = await call(new URL(server).hostname, { token, change }, 4 * CALL_MS);
    if (answered?.status === 200) return save(answered.body as Store);
    if (answered?.status === 401) fail('not authorized');
    if (answered?.body === 'duplicate node name found') fail(String(answered.body));
    process.stderr.write(`level=info msg="Waiting to join: ${answered?.body ?? 'no answer'}"\n`);
    await pause(BEAT_MS);
  }
}

async function main(): Promise<void> {
  if (!(config['flannel-iface'] in networkInterfaces())) fail(`no interface ${config['flannel-iface']}`);
  const passwordFile = path.join(path.dirname(config['data-dir']), 'etc', 'node', 'password');
  mkdirSync(path.dirname(passwordFile), { recursive: true });
  if (!existsSync(passwordFile))
    writeFileSync(passwordFile, randomBytes(16).toString('hex'), { mode: 0o600 });
  const password = readFileSync(passwordFile, 'utf8');
  const labels = Object.fromEntries(config['node-label'].map((label) => label.split('=', 2)));
  if (flags.includes('--cluster-reset')) restore();
  if (kind === 'server') {
    if (store.revision > 0 && !(name in store.members)) fail('this server has been removed from the cluster');
    if (store.revision === 0 && config.server !== undefined) await join(config.server);
    else if (store.revision === 0 && config['cluster-init']) {
      const id = randomBytes(8).toString('hex');
      save({ ...EMPTY, id, token: digest(token), revision: 1, members: { [name]: config['node-ip'] } });
    } else if (store.revision === 0) fail('no cluster to begin or to join');
    serve();
  }
  const target = kind === 'server' ? '127.0.0.1' : new URL(config.server ?? '').hostname;
  const kubelet = createServer((socket) => socket.destroy());
  for (;;) {
    const node = { password, labels, heardMs: Date.now() };
    const answered = await call(target, { token, change: { kind: 'heartbeat', name, node } }, 4 * CALL_MS);
    if (answered?.status === 200 && !kubelet.listening) kubelet.listen(10248, '127.0.0.1');
    if (answered?.status !== 200) {
      process.stderr.write(
        `level=info msg="Waiting to retrieve agent configuration: ${answered?.body ?? 'no answer'}"\n`,
      );
    }
    await pause(BEAT_MS);
  }
}

await main();
