// needs: cpu 0.2, deadlines
/** How soon each of these happens is in timing.test.ts. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as net from 'node:net';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { boottime, clock } from '../../base/host.ts';
import { createLog } from '../../base/log.ts';
import { createEtcdClient } from '../../cluster/etcd/client.ts';
import { createMirror } from '../../cluster/registry/mirror.ts';
import { registryOf } from '../../cluster/registry/reduce.ts';
import { IN_MEMORY, makeSandbox } from '../../testing/sandbox.ts';
import type { ClusterFacts } from './cluster-facts.ts';
import { fencedTxn } from './fence.ts';
import { timingOf } from './lease.ts';
import { createRoleWatch } from './role-watch.ts';
import { followRoles } from './watch.ts';

const QUIET = createLog({ write: () => {} });
const IDS = ['1', '2'].map((digit) => digit.repeat(43)) as [string, string];

async function startEtcd(t: TestContext): Promise<string> {
  t.after(async () => {
    const ended = once(child, 'exit');
    child.kill('SIGKILL');
    await ended;
  });
  const { folder } = makeSandbox(t, IN_MEMORY);
  const [client, peer] = [await freePort(), await freePort()].map((port) => `http://127.0.0.1:${port}`);
  const argv = [
    ['--name', 'one', '--data-dir', path.join(folder, 'data'), '--log-level', 'error'],
    ['--listen-client-urls', client, '--advertise-client-urls', client],
    ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', `one=${peer}`],
  ].flat() as string[];
  const child = spawn('etcd', argv, { stdio: 'ignore' });
  return client as string;
}

function candidate(t: TestContext, endpoint: string, id: string, leaseSeconds: number) {
  const client = createEtcdClient({ endpoints: () => [endpoint], tls: () => undefined });
  const stop = new AbortController();
  const time = { nowMs: boottime.sinceBootMs, pause: clock.pause };
  const clusterFacts = {
    me: id,
    leaseSeconds,
    slack: 1,
    range: '10.42.0.0/16',
    may: true,
    why: { reason: '', endedBy: '' },
    quorum: true,
  } as const;
  const all: ClusterFacts = {
    ...clusterFacts,
    reachable: true,
    voters: IDS,
    alive: IDS,
    versions: { agent: '', image: '', serf: '', etcd: '' },
    voterVersions: [],
    nodes: [],
    holders: [],
    moves: {},
    workloads: DEFAULT_SETTINGS.workloads,
    labels: {},
    running: [],
  };
  let runs = false;
  const watch = createRoleWatch({
    role: { name: 'page', placement: 'holder', units: () => [], health: async () => true },
    clusterFacts,
    instance: id,
    client,
    time,
    timing: timingOf(leaseSeconds),
    log: QUIET,
    changed: () => {},
    effects: () => ({
      start: async () => {
        runs = true;
      },
      stop: async () => {
        runs = false;
      },
      health: async () => true,
      proven: () => {},
      lease: async () => {},
    }),
  });
  const following = followRoles(client, ['page'], time, stop.signal, (_role, key) => watch.see(key), QUIET);
  const timer = setInterval(() => watch.decide(all), 20);
  const vanish = () => clearInterval(timer);
  t.after(async () => {
    vanish();
    await watch.roleHold.resign('the test ends');
    stop.abort();
    await client.close();
    await following;
  });
  return { watch, client, vanish, runs: () => runs };
}

test('with real etcd, a role is taken, fenced, released, and taken again', async (t) => {
  const endpoint = await startEtcd(t);
  const [a, b] = [candidate(t, endpoint, IDS[0], 15), candidate(t, endpoint, IDS[1], 15)];
  const mirror = createMirror(a.client, QUIET, () => {});
  t.after(() => mirror.close());
  await until(() => a.runs() || b.runs(), 'somebody holds the role');
  const [first, second] = a.runs() ? [a, b] : [b, a];
  const fence = first.watch.roleHold.fence ?? '';
  const holders = () => registryOf(mirror.entries?.values() ?? []).registry.holders;
  await until(() => holders()[0]?.fence === fence, 'the registry shows the holder');
  const put = [{ kind: 'put', key: '/clusteros/v1/x', value: 'first' }] as const;
  assert.equal((await fencedTxn(first.client, 'page', fence, put)).succeeded, true);

  await first.watch.roleHold.resign('the test says so');
  await until(() => second.runs(), 'the other holds it');
  assert.equal(
    (await fencedTxn(first.client, 'page', fence, put)).succeeded,
    false,
    'the old fence is refused',
  );

  // Etcd forgets the key under the holder: it stops at its next beat, and somebody holds the role again.
  const later = second.watch.roleHold.fence;
  await first.client.delete('/clusteros/v1/roles/page');
  await until(
    () => [first, second].some(({ watch }) => Number(watch.roleHold.fence) > Number(later)),
    'a new hold',
  );
  await until(() => [first, second].filter((one) => one.runs()).length === 1, 'one holder');
});

test('with real etcd, an isolated holder stops before the other takes over', async (t) => {
  const endpoint = await startEtcd(t);
  const [a, b] = [candidate(t, endpoint, IDS[0], 6), candidate(t, endpoint, IDS[1], 6)];
  await until(() => a.runs() || b.runs(), 'somebody holds the role');
  const [first, second] = a.runs() ? [a, b] : [b, a];
  first.vanish();
  await first.client.close();
  await until(() => {
    assert.ok(!(first.runs() && second.runs()), 'two holders');
    return second.runs();
  }, 'the other holds it');
});

async function until(check: () => boolean, what: string): Promise<void> {
  const deadline = clock.monotonicMs() + 30_000;
  while (!check()) {
    assert.ok(clock.monotonicMs() < deadline, `in vain: ${what}`);
    await delay(10);
  }
}

async function freePort(): Promise<number> {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as net.AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}
