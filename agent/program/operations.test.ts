import assert from 'node:assert/strict';
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { LabelChanges } from '../base/config/labels.ts';
import { DEFAULT_SETTINGS } from '../base/config/settings.ts';
import type { Card } from '../base/records/card.ts';
import { KEYS } from '../base/records/keys.ts';
import { loadJoins } from '../cluster/admission/joins.ts';
import { makeCard } from '../cluster/discovery/card.ts';
import type { Consensus } from '../cluster/engine/resources.ts';
import { startRig } from '../cluster/etcd/testing/rig.ts';
import type { RegisteredNode, Registry } from '../cluster/registry/registry.ts';
import { viewOf } from '../interface/api/view.ts';
import { type Identity, identityFromSeed } from '../node/identity/identity.ts';
import { wireguardKeys } from '../node/identity/keys.ts';
import { perform } from '../runtime/contract/operation.ts';
import { createMemoryEtcd } from '../testing/memory-etcd.ts';
import { makeSandbox } from '../testing/sandbox.ts';
import { IDS, sampleCard, sampleSnapshot } from '../testing/snapshot.ts';
import { OPERATIONS } from './operations.ts';

const member = (id: string, name: string, more = {}) => ({
  id,
  name,
  status: 'alive',
  evicted: false,
  ...more,
});
const MEMBERS = [member(IDS[0], 'n1'), member(IDS[1], 'n2')];
const FOUR = [1, 2, 3, 4].map((byte) => identityFromSeed(Buffer.alloc(32, byte), new Date(0)));

/** As the node itself registers: its card names the mesh key of its identity, and is signed by it. */
function registered(identity: Identity, index: number, more: Partial<Card> = {}): RegisteredNode {
  const plain = JSON.parse(Buffer.from(sampleCard(index).body, 'base64').toString('utf8')) as Card;
  const meshKey = wireguardKeys(identity.seed).publicKey.toString('base64');
  const signed = makeCard({ ...plain, id: identity.id, meshKey, ...more }, identity, Buffer.alloc(32));
  return { id: identity.id, signed, registeredAt: '2026-01-01T00:00:00.000Z' };
}

function station(
  t: TestContext,
  consensus: Partial<Consensus> | undefined = {},
  nodes: readonly RegisteredNode[] = FOUR.map((identity, index) => registered(identity, index)),
  { registry = () => sampleSnapshot().registry, ...more } = {},
) {
  const { paths, put } = makeSandbox(t);
  put('state/identity.json', '{}');
  const etcd = createMemoryEtcd();
  for (const { id, ...record } of nodes) void etcd.put(KEYS.node(id), JSON.stringify(record));
  void etcd.put(KEYS.evicted(FOUR[3]?.id ?? ''), '{}');
  const world = sampleSnapshot();
  const told: unknown[] = [];
  const resources = {
    consensus: () => world.consensus && { ...world.consensus, ...consensus },
    clusterKey: () => ({ current: Buffer.alloc(32, 1) }),
    facts: () => ({ settings: { settings: DEFAULT_SETTINGS } }),
    registry,
  };
  const context = {
    etcd,
    paths,
    get: (name) => resources[name]?.(),
    self: () => IDS[0],
    members: () => MEMBERS,
    roles: ['page'],
    keys: { now: resources.clusterKey },
    quorumMs: () => 1_000,
    now: () => new Date(0),
    joinsChanged: (addresses) => told.push(addresses),
    forceLeave: async () => {},
    retireNode: async (name) => told.push(`retire ${name}`),
    again: () => told.push('again'),
    departure: { reason: () => undefined, leave: async () => told.push('leave') },
    consensus: {
      survey: async () => ({ own: {}, others: [] }),
      forceNewCluster: async () => ({ done: 'recovered', notes: [] }),
    },
    ...more,
  };
  const run =
    (method: string) =>
    (path: string, request: unknown = {}) => {
      const operation = OPERATIONS.find((it) => it.method === method && it.path === `/v1/${path}`);
      return perform(operation, context, operation.request?.parse(request));
    };
  return { get: run('GET'), post: run('POST'), etcd, paths, told };
}

test('an operation waits for a quorum that is lost for a moment', async (t) => {
  const consensus = { quorum: false };
  const { get } = station(t, consensus);
  const listed = get('tokens');
  consensus.quorum = true;
  assert.deepEqual(await listed, { tokens: [] });
});

test("a node is evicted right after it has died as etcd's leader", async (t) => {
  const rig = await startRig(t, 3);
  const seen = await Promise.all(rig.members.map(({ endpoint }) => rig.client().status(endpoint)));
  const leader = rig.members[seen.findIndex(({ memberId, leader: id }) => memberId === id)];
  const others = rig.members.filter((member) => member !== leader).map(({ endpoint }) => endpoint);
  const etcd = rig.client({ endpoints: () => others });
  await etcd.put('used', 'a moment ago');
  leader?.signal('SIGKILL');
  await leader?.exited();
  const { post } = station(t, { quorum: true }, [], { etcd, quorumMs: () => 60_000 });
  assert.match((await post('evict', { node: IDS[1] })).done, /is evicted$/);
});

test('without a quorum, only commands that do not need the cluster work', async (t) => {
  const { get, post, etcd, told, paths } = station(t, { quorum: false });
  const before = etcd.keys();
  for (const act of [
    () => post('tokens', { ttlSeconds: 60, uses: 1 }),
    () => get('tokens'),
    () => post('evict', { node: IDS[1] }),
    () => post('rotate-key'),
  ]) {
    await assert.rejects(act, { code: 'cluster.not-now', exit: 'notDone' });
  }
  assert.deepEqual(etcd.keys(), before);
  await post('join', { address: '192.0.2.7' });
  await post('reset');
  await setImmediate();
  assert.deepEqual(told, [['192.0.2.7'], 'leave', 'again']);
  assert.ok(existsSync(`${paths.state}/reset.json`));
});

test('a cluster with a quorum cannot be recovered, even after confirmation', async (t) => {
  const wish = { mode: 'force-new-cluster' } as const;
  await assert.rejects(station(t).post('recover', wish), { code: 'recover.quorum', exit: 'notDone' });
  assert.equal((await station(t, { quorum: false }).post('recover', wish)).done, 'recovered');
});

test('a rotation is sealed for every registered node but the evicted one', async (t) => {
  const { post, etcd } = station(t);
  assert.match((await post('rotate-key')).done, /on 3 nodes$/);
  const sealed = etcd.keys().filter((key) => key.includes('rotation-sealed'));
  assert.deepEqual(
    sealed.map((key) => key.split('/').at(-1)),
    FOUR.slice(0, 3)
      .map(({ id }) => id)
      .sort(),
  );
  await assert.rejects(post('rotate-key'), { code: 'rotation.under-way' });
});

test('a rotation goes by etcd, whether the copy of the registry is old or missing', async (t) => {
  const old = { ...sampleSnapshot().registry, nodes: FOUR.map((it, at) => registered(it, at)), evicted: [] };
  for (const copy of [old, undefined]) {
    const { post } = station(t, {}, undefined, { registry: () => copy });
    assert.match((await post('rotate-key')).done, /on 3 nodes$/);
  }
});

test('commands that read the copy of the registry wait for the first one', async (t) => {
  let copy: Registry | undefined;
  const { get, post } = station(t, {}, [], { registry: () => copy, quorumMs: () => 60_000 });
  const settled: unknown[] = [];
  const asked = [
    get('accounts'),
    get('home'),
    post('home/move', { node: 'n2', copy: true }),
    post('k3s/kubeconfig', { user: 'ada' }),
  ];
  const all = Promise.all(asked.map((it) => it.catch(({ code }) => code).finally(() => settled.push(it))));
  await setImmediate();
  assert.deepEqual(settled, []);
  copy = sampleSnapshot().registry;
  const [accounts, ...refusals] = await all;
  assert.deepEqual(
    [accounts.users, ...refusals],
    [[], 'home.not-moved', 'home.not-moved', 'account.unknown'],
  );

  const outside = station(t, { genesis: undefined }, [], { registry: () => undefined, quorumMs: () => 1e9 });
  await assert.rejects(outside.get('accounts'), { code: 'cluster.not-now' });
});

test('an unsigned mesh key gets no copy of the new key', async (t) => {
  const [one, two, three] = FOUR.map((identity, index) => registered(identity, index)) as [
    RegisteredNode,
    RegisteredNode,
    RegisteredNode,
  ];
  const card = JSON.parse(Buffer.from(two.signed.body, 'base64').toString('utf8')) as Card;
  const thief = Buffer.from(JSON.stringify({ ...card, meshKey: Buffer.alloc(32, 66).toString('base64') }));
  const nodes = [
    one,
    { ...two, signed: { ...two.signed, body: thief.toString('base64') } },
    // Signed, and by another node.
    { ...three, signed: one.signed },
  ];
  const { post, etcd } = station(t, {}, nodes);
  assert.match((await post('rotate-key')).done, /on 1 node$/);
  const sealed = etcd.keys().filter((key) => key.includes('rotation-sealed'));
  assert.deepEqual(
    sealed.map((key) => key.split('/').at(-1)),
    [one.id],
  );
});

test('a rotation revokes and counts all enrolment tokens in the transaction that begins it', async (t) => {
  const { get, post, etcd } = station(t);
  const { token } = await post('tokens', { ttlSeconds: 3600, uses: 2 });
  await post('tokens', { ttlSeconds: 3600, uses: 1 });
  const before = etcd.transactions.length;
  const { note } = await post('rotate-key');
  assert.match(note ?? '', /^Revoked enrolment tokens: 2\.$/m);
  const writing = (key) =>
    etcd.transactions.slice(before).filter(({ success }) => success.some((op) => op.key === key));
  assert.equal(writing(KEYS.rotation).length, 1);
  assert.deepEqual(writing(KEYS.token('')), writing(KEYS.rotation));
  assert.deepEqual(await get('tokens'), { tokens: [] });
  assert.ok(!etcd.keys().some((key) => key.includes(token.split('.')[0] ?? '')));
});

test('join addresses are stored once each, at most 64, and only valid ones', async (t) => {
  const { post, paths } = station(t);
  for (const bad of ['a b', '300.1.1.1', '10.0.0', 'host:99999', '../x', '-x']) {
    await assert.rejects(post('join', { address: bad }), { code: 'join.bad-address' });
  }
  for (let n = 0; n < 70; n += 1) await post('join', { address: `10.0.0.${n}` });
  await post('join', { address: '10.0.0.69' });
  await post('join', { address: '[2001:db8::7]:7947' });
  const joins = await loadJoins(paths.state);
  assert.equal(joins.length, 64);
  assert.deepEqual(joins.slice(-2), ['10.0.0.69', '[2001:db8::7]:7947']);
  rmSync(`${paths.state}/joins.json`);
  mkdirSync(`${paths.state}/joins.json`);
  assert.deepEqual(await loadJoins(paths.state), [], 'the agent starts, whatever stands there');
});

test('a forgotten address is not contacted, and does not bring back a node that left', async (t) => {
  const { post, paths, told } = station(t);
  for (const address of ['10.0.0.1', 'typo.example']) await post('join', { address: address });
  told.length = 0;
  await post('join/forget', { address: 'typo.example' });
  assert.deepEqual(told, [['10.0.0.1']]);
  assert.deepEqual(await loadJoins(paths.state), ['10.0.0.1']);
  await assert.rejects(post('join/forget', { address: 'typo.example' }), {
    code: 'join.unknown-address',
    evidence: 'added: 10.0.0.1',
  });
});

test('labels are changed one by one, reset on request, and limited per node', async (t) => {
  const { post, etcd } = station(t);
  const [id = ''] = IDS;
  const kept = async () => (await etcd.range(KEYS.labels(id))).kvs[0]?.value;
  const of = (changes: LabelChanges, reset = false) => post('labels', { node: id, changes, reset });
  assert.match((await of({ disk: 'ssd', gpu: null })).done, /^n1 overrides .*: disk=ssd gpu-$/);
  await of({ disk: 'hdd', rack: '7' });
  assert.deepEqual(JSON.parse((await kept()) ?? ''), { changes: { disk: 'hdd', gpu: null, rack: '7' } });
  await of({ rack: '8' }, true);
  assert.deepEqual(JSON.parse((await kept()) ?? ''), { changes: { rack: '8' } });
  const many = Object.fromEntries(Array.from({ length: 64 }, (_, index) => [`k${index}`, '']));
  await assert.rejects(of(many), { code: 'label.most', message: /at most 64 .* removals/ });
  assert.deepEqual(JSON.parse((await kept()) ?? ''), { changes: { rack: '8' } });
  assert.match((await of({}, true)).done, /the labels of its settings$/);
  assert.equal(await kept(), undefined);
  const alone = station(t, { quorum: false });
  await assert.rejects(alone.post('labels', { node: id, changes: { a: '' } }), {
    code: 'cluster.not-now',
  });
});

test('concurrent label changes do not overwrite each other', async (t) => {
  const { post, etcd } = station(t);
  const [id = ''] = IDS;
  const all = Array.from({ length: 4 }, (_, index) =>
    post('labels', { node: id, changes: { [`k${index}`]: '' } }),
  );
  await Promise.all(all);
  const [kept] = (await etcd.range(KEYS.labels(id))).kvs;
  assert.deepEqual(JSON.parse(kept?.value ?? ''), { changes: { k0: '', k1: '', k2: '', k3: '' } });
});

test('a node is found by name or id prefix, and an unknown name is refused with the known ones', async (t) => {
  const { post, etcd, told } = station(t);
  await assert.rejects(post('evict', { node: 'nobody' }), {
    code: 'node.unknown',
    exit: 'usage',
    evidence: new RegExp(IDS[1]),
  });
  await assert.rejects(post('roles/move', { role: 'page', node: 'n9' }), {
    code: 'node.unknown',
    exit: 'usage',
  });
  await assert.rejects(post('roles/move', { role: 'p'.repeat(40), node: 'n2' }), { code: 'role.unknown' });
  await post('evict', { node: IDS[1].slice(0, 5) });
  assert.ok(etcd.keys().includes(KEYS.evicted(IDS[1])));
  assert.deepEqual(told, ['retire n2']);
  await post('readmit', { node: IDS[1] });
  assert.ok(!etcd.keys().includes(KEYS.evicted(IDS[1])));
});

test('a name that two nodes share selects the active one; readmit selects the evicted one', async (t) => {
  const old = FOUR[3].id;
  for (const status of ['left', 'absent']) {
    const members = () => [member(old, 'n2', { status, evicted: true }), ...MEMBERS];
    const { post, etcd } = station(t, {}, [], { members });
    await post('evict', { node: 'n2' });
    await post('readmit', { node: 'n2' });
    assert.deepEqual(etcd.keys(), [KEYS.evicted(IDS[1])]);
  }
});

test('an evicted node that all others have forgotten is listed, and readmitted by name', async (t) => {
  const old = FOUR[3].id;
  const registry = {
    nodes: [],
    addresses: {},
    names: {},
    holders: [],
    evicted: [old],
    evictedNames: { [old]: 'omega' },
    tokens: [],
  };
  const { members } = viewOf({ registry }, 0, new Date(0));
  assert.deepEqual(
    members.map(({ name, evicted }) => [name, evicted]),
    [['omega', true]],
  );
  const { post, etcd } = station(t, {}, [], { members: () => members });
  await post('readmit', { node: 'omega' });
  assert.deepEqual(etcd.keys(), []);
});

test('no two operations have the same method and path', () => {
  const names = OPERATIONS.map(({ method, path }) => `${method} ${path}`);
  assert.deepEqual(names, [...new Set(names)]);
});
