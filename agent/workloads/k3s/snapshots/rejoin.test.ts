import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { chance } from '../../../../test/chance.ts';
import { howMany } from '../../../../test/depth.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import type { NodeContext, NodeUnit } from '../../../runtime/contract/workload.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { IDS, sampleCard, sampleSnapshot } from '../../../testing/snapshot.ts';
import type { Kube } from '../kube.ts';
import { readMembership } from '../membership.ts';
import { createK3sServer } from '../server.ts';
import { createKubeSnapshots } from './keeper.ts';
import { restore } from './restore.ts';

/** The agents of the servers, with one record in etcd; k3s itself is a list of those whose API is ready. */
function servers(t: TestContext) {
  const world = sampleSnapshot();
  let record: { value: string; revision: string } | undefined;
  const ready = new Set<string>();
  const keep = async (_workload: string, value: unknown, revision: string) => {
    if (revision !== (record?.revision ?? '0')) return false;
    record = { value: JSON.stringify(value), revision: String(Number(revision) + 1) };
    return true;
  };
  const nodes = IDS.slice(0, 3).map((id, index) => {
    const { paths, put } = makeSandbox(t);
    put('state/identity.json', '');
    const seen = { record };
    const get = ((name: string) => {
      if (name === 'ownCard') return sampleCard(index);
      if (name === 'registry')
        return { ...world.registry, kept: seen.record && { 'k3s-server': seen.record } };
      if (name === 'workloads')
        return ['k3s-server', 'k3s-agent'].map((each) => ({ name: each, state: 'unwanted' }));
      return world[name as keyof typeof world];
    }) as View['get'];
    const kube = { ready: async () => ready.has(id) || 'no quorum' } as Kube;
    return { id, paths, put, get, seen, workload: createK3sServer(() => kube) };
  });
  const ask =
    (asker: string) =>
    async (kind: string, wanted: readonly string[] = IDS) => {
      const asked = nodes.filter(({ id }) => wanted.includes(id));
      return Promise.all(asked.map(({ workload, paths }) => workload.answers?.[kind]?.(asker, {}, paths)));
    };
  /** What the agent wants to run; it learns of the record first, unless it is behind. */
  const pass = async (index: number, isBehind = false): Promise<string> => {
    const node = nodes[index] ?? assert.fail();
    if (!isBehind) node.seen.record = record;
    const { id: me, paths, get } = node;
    const context = {
      me,
      address: `10.42.0.${index + 1}`,
      paths,
      view: { get },
      keep,
      ask: ask(me),
      lastLines: async () => [],
    };
    const wanted = await node.workload.units(context as unknown as NodeContext);
    await node.workload.ready?.(context as unknown as NodeContext);
    return 'reason' in wanted ? wanted.reason : ((wanted as readonly NodeUnit[])[0]?.argv.join(' ') ?? '');
  };
  return { nodes, pass, keep, ready, seats: () => JSON.parse(record?.value ?? '{}') };
}

test('after a restore the servers join the restored one, and none that still runs as before', async (t) => {
  const { nodes, pass, keep, ready, seats } = servers(t);
  const [first, second, third] = nodes;
  assert.ok(first && second && third);
  await pass(0);
  assert.match(await pass(0), /start .* server --config/);
  ready.add(first.id);
  await pass(0);
  // As the holder of k3s-api does it.
  const { cluster, servers: begun } = seats();
  const all = { ...begun, [second.id]: '1'.repeat(16), [third.id]: '2'.repeat(16) };
  await keep('k3s-server', { cluster, servers: all, begun: true }, '1');
  await pass(0);
  assert.match(await pass(1), new RegExp(`${cluster}-1{16} server`));
  await pass(2);
  ready.add(second.id).add(third.id);

  const pages = Buffer.alloc(512);
  const snapshot = first.put(
    'by-hand.db',
    Buffer.concat([pages, createHash('sha256').update(pages).digest()]),
  );
  const snapshots = createKubeSnapshots({
    ...{ paths: first.paths, get: first.get, log: {} as never },
    channel: { handle: () => {} } as never,
  });
  await restore({ ...first, keep, snapshots }, { snapshot, force: true });
  ready.delete(first.id);
  const next = seats().servers;
  assert.match(await pass(0), new RegExp(`${cluster}-${next[first.id]} --restore .*/restored.db server`));
  // The third does not know yet, and still has a quorum with the second.
  await pass(2, true);
  assert.equal(await pass(1), 'no other Kubernetes server answers');
  ready.add(first.id);
  await pass(0);
  assert.doesNotMatch(await pass(0), /--restore/, 'once is enough');
  for (const index of [1, 2]) {
    const mark = `${cluster}-${next[nodes[index]?.id ?? '']}`;
    assert.match(await pass(index), new RegExp(`${mark} server`));
    assert.equal((await readMembership(nodes[index]?.paths ?? first.paths))?.joined, '10.42.0.1');
  }
});

const ROUNDS = howMany(50, 2_000, 'schedules of voters that begin a Kubernetes', 2);

test('however voters race and lag behind, one of them begins a Kubernetes', async (t) => {
  const random = chance(t);
  for (let round = 0; round < ROUNDS; round += 1) {
    const { pass } = servers(t);
    const wanted: string[] = [];
    for (let step = 0; step < 5; step += 1) {
      const isCalm = step >= 3;
      const racing = [0, 1, 2].filter(() => isCalm || random.next() < 0.7);
      wanted.push(...(await Promise.all(racing.map((index) => pass(index, !isCalm && random.next() < 0.5)))));
    }
    const started = new Set(wanted.filter((line) => line.includes('server --config')));
    assert.equal(started.size, 1, `round ${round}`);
  }
});
