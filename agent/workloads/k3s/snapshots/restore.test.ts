import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import type { View } from '../../../cluster/engine/controller.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { IDS, sampleSnapshot } from '../../../testing/snapshot.ts';
import { keepMembership, readMembership } from '../membership.ts';
import type { Seats } from '../seats.ts';
import { keepersAmong } from './keepers.ts';
import { type RestoreRequest, restore } from './restore.ts';

const [A, B, C, D] = IDS;
const CLUSTER = 'c'.repeat(16);
const TOKENS = { cluster: CLUSTER, agentToken: 'a'.repeat(64), serverToken: '5'.repeat(64) };

function snapshot(): Buffer {
  const page = Buffer.alloc(512, 'x');
  return Buffer.concat([page, createHash('sha256').update(page).digest()]);
}

/** Alpha, where A, B and C are alive and voters, and D is lost. */
function station(t: TestContext, servers: readonly string[], { isKept = true, holdsTokens = true } = {}) {
  const { paths, put } = makeSandbox(t);
  const seats = { cluster: CLUSTER, servers: Object.fromEntries(servers.map((id) => [id, '0'.repeat(16)])) };
  const value = JSON.stringify({ ...seats, begun: true } satisfies Seats);
  const world = sampleSnapshot();
  assert.ok(world.registry);
  const registry = { ...world.registry, kept: { 'k3s-server': { value, revision: '7' } } };
  world.workloads = [{ name: 'k3s-server', state: 'running', sinceMs: 0 }];
  const kept: Seats[] = [];
  const deps = {
    paths,
    get: ((name: keyof typeof world) => (name === 'registry' ? registry : world[name])) as View['get'],
    async keep(_workload: string, next: unknown, revision: string) {
      assert.equal(revision, '7');
      kept.push(next as Seats);
      return isKept;
    },
    snapshots: { tokens: async () => (holdsTokens ? TOKENS : undefined) },
  };
  return { deps, paths, put, kept };
}

const TAKEN = 'state/k3s/snapshots/00000001-20260101T000000.db';

test('a node with a copy replaces the only server, which is lost', async (t) => {
  const { deps, paths, put, kept } = station(t, [D]);
  put(TAKEN, snapshot());
  const { done } = await restore(deps, {});
  assert.match(done, /00000001-20260101T000000\.db/);
  const [next] = kept;
  assert.deepEqual(Object.keys(next?.servers ?? {}), [A, B, C], 'the other voters join it');
  const membership = await readMembership(paths);
  assert.equal(membership?.seat, next?.servers[A]);
  assert.equal(membership?.joined, undefined, 'it begins');
  assert.equal(membership?.snapshot, `${paths.state}/k3s/restored.db`);
});

test('a server that is left begins with its own data, unless a snapshot is named', async (t) => {
  const { deps, paths, put } = station(t, [A, D]);
  put(TAKEN, snapshot());
  const begunWith = async (wish: RestoreRequest) => {
    await restore(deps, wish);
    return (await readMembership(paths))?.snapshot;
  };
  const copy = `${paths.state}/k3s/restored.db`;
  assert.equal(await begunWith({}), copy, 'it has no data yet');
  put('rancher/k3s/server/db/etcd/name', 'alpha');
  assert.equal(await begunWith({}), 'own');
  assert.equal(await begunWith({ snapshot: put('by-hand.db', snapshot()) }), copy);
});

test('nothing is restored while Kubernetes works, unless that is wanted', async (t) => {
  const { deps, put, kept } = station(t, [A, B, D]);
  put(TAKEN, snapshot());
  await assert.rejects(restore(deps, {}), { code: 'k3s.quorum', fix: /--force/ });
  assert.equal(kept.length, 0);
  await restore(deps, { force: true });
  assert.equal(kept.length, 1);
});

test('a restore that cannot begin changes nothing', async (t) => {
  await assert.rejects(restore(station(t, [D]).deps, {}), { code: 'k3s.no-copy' });
  await assert.rejects(restore(station(t, [D], { holdsTokens: false }).deps, {}), { code: 'k3s.no-copy' });
  const damaged = station(t, [D]);
  damaged.put(TAKEN, snapshot().fill('y', 0, 1));
  await assert.rejects(restore(damaged.deps, {}), { code: 'etcd.rejected' });
  assert.equal(damaged.kept.length, 0);
  // Somebody else changed the servers: the membership of before holds.
  const { deps, paths, put } = station(t, [D], { isKept: false });
  put(TAKEN, snapshot());
  const before = { cluster: CLUSTER, agentToken: TOKENS.agentToken };
  await keepMembership(paths, before);
  await assert.rejects(restore(deps, {}), { code: 'k3s.changed' });
  assert.deepEqual(await readMembership(paths), before);
});

test('three nodes have snapshots: servers, and else only who has the data of the cluster', () => {
  const consensus = { voters: [A, B], learners: [C] };
  assert.deepEqual(keepersAmong([A], consensus), [A, B, C]);
  assert.deepEqual(keepersAmong([D], consensus), [D, A, B]);
  assert.deepEqual(keepersAmong([A, B, D], consensus), [A, B, D]);
  assert.deepEqual(keepersAmong([D], undefined), [D]);
});
