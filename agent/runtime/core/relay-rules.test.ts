import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEYS, PREFIX } from '../../base/records/keys.ts';
import * as requests from '../../cluster/etcd/requests.ts';
import { planClaims, transactionsOf } from '../../cluster/registry/claims.ts';
import { IDS, sampleCard, sampleMember } from '../../testing/snapshot.ts';
import { mayAsk, withoutSecrets } from './relay-rules.ts';

const [me, living, , dead] = IDS;
const worker = {
  ...{ id: me, name: 'alpha', address: '10.42.0.1' },
  isAlive: (id) => id !== dead,
  mayKeep: (workload, value, revision) => `${workload} ${value} ${revision}` === 'home next 7',
};
const base64 = (text) => Buffer.from(text).toString('base64');
const mayRun = (txn) =>
  mayAsk(worker, '/v3/kv/txn', requests.txnRequest({ compare: [], success: [], ...txn }));
const mayRead = (body) => mayAsk(worker, '/v3/kv/range', body);

test('a worker registers, changes its address and name, and takes a name from a dead node', () => {
  const desired = { ...worker, signed: sampleCard(0), sequence: 1, labels: {} };
  const empty = { nodes: [], addresses: {}, names: {}, holders: [], evicted: [], tokens: [] };
  const used = { ...empty, addresses: { '10.42.0.9': me }, names: { before: me, alpha: dead } };
  const plans = [empty, used].map((registry) =>
    planClaims(desired, { registry, members: [sampleMember(3, 'left')] }, 0, new Date()),
  );
  assert.deepEqual(
    plans.map(({ actions }) => transactionsOf(actions).map(mayRun)),
    [[true], Array(5).fill(true)],
  );
});

test('a worker writes and deletes its own records, and no others', () => {
  const own = [KEYS.node, KEYS.timersOf, KEYS.rotationAck, KEYS.quietAck, KEYS.leaving];
  const others = [
    ...own.map((key) => key(living)),
    ...[
      KEYS.labels(me),
      KEYS.evicted(me),
      KEYS.account('anna'),
      KEYS.token('t'),
      KEYS.waiting(me),
      KEYS.admission,
    ],
    ...[
      KEYS.role('page'),
      KEYS.kept('home'),
      KEYS.name('alpha'),
      KEYS.address('10.42.0.1'),
      `${PREFIX}rotation`,
      '/other',
    ],
  ];
  for (const key of [...own.map((it) => it(me)), ...others]) {
    const verdicts = [
      mayAsk(worker, '/v3/kv/put', requests.putRequest(key, me)),
      mayAsk(worker, '/v3/kv/deleterange', requests.deleteRequest(key)),
      mayRun({ success: [{ kind: 'put', key, value: me }] }),
    ];
    assert.deepEqual(verdicts, Array(3).fill(!others.includes(key)), key);
    assert.equal(mayRun({ failure: [{ kind: 'put', key, value: me }] }), false);
    assert.equal(mayRun({ success: [{ kind: 'delete', key, prefix: true }] }), false);
  }
});

test("a worker takes no living node's name, and no second name or address", () => {
  const take = (key, target, value) =>
    mayRun({ compare: [{ key, target, value }], success: [{ kind: 'put', key, value: me }] });
  assert.equal(take(KEYS.name('alpha'), 'value', living), false);
  assert.equal(take(KEYS.name('beta'), 'create', '0'), false);
  assert.equal(take(KEYS.address('10.42.0.2'), 'create', '0'), false);
  const key = KEYS.name('beta');
  assert.equal(
    mayRun({ compare: [{ key, target: 'value', value: living }], success: [{ kind: 'delete', key }] }),
    false,
  );
});

test("a workload decides on a worker's change of its record", () => {
  const key = KEYS.kept('home');
  const keep = (value, revision) =>
    mayRun({ compare: [{ key, target: 'mod', value: revision }], success: [{ kind: 'put', key, value }] });
  assert.deepEqual([keep('next', '7'), keep('next', '6'), keep('other', '7')], [true, false, false]);
});

test('a worker reads the registry, but not what other programs keep', () => {
  assert.ok(mayRead(requests.rangeRequest(PREFIX, { prefix: true })));
  assert.ok(mayRead(requests.rangeRequest('\0', { keysOnly: true })));
  assert.ok(mayRead(requests.newestRequest(PREFIX, true)));
  assert.ok(mayAsk(worker, '/v3/watch', requests.watchRequest(PREFIX, true, '5')));
  for (const body of [
    requests.rangeRequest('', { prefix: true }),
    requests.rangeRequest('/other'),
    { key: base64(PREFIX), range_end: 'AA==' },
    { key: base64(PREFIX), rangeEnd: 'AA==' },
    { ...requests.newestRequest(PREFIX, true), sort_target: 'VALUE' },
    null,
  ])
    assert.equal(mayRead(body), false, JSON.stringify(body));
});

test('a worker gets no secret by a transaction, an earlier value or a snapshot', () => {
  const key = KEYS.account('anna');
  assert.equal(mayRun({ compare: [{ key, target: 'value', value: 'guess' }] }), false);
  assert.equal(mayRun({ success: [{ kind: 'range', key }] }), false);
  const { create_request } = requests.watchRequest(key, false, '1');
  assert.equal(mayAsk(worker, '/v3/watch', { create_request: { ...create_request, prev_kv: true } }), false);
  for (const path of ['maintenance/snapshot', 'cluster/member/add', 'lease/grant', 'kv/compaction'])
    assert.equal(mayAsk(worker, `/v3/${path}`, {}), false);
});

test('answers and events lose hashes, links and sealed secrets, and keep their keys', () => {
  const password = `$y$j9T$${'a'.repeat(22)}$${'b'.repeat(43)}`;
  const account = { id: 20000, keys: [], groups: [] };
  const stored = [
    [
      KEYS.account('anna'),
      JSON.stringify({ ...account, password, link: { digest: '0'.repeat(64), until: 1 } }),
    ],
    [KEYS.account('damaged'), password],
    [KEYS.sealedSecret('0123abcd', me), 'sealed'],
    [KEYS.name('alpha'), me],
  ].map(([key, value]) => ({ key: base64(key), value: base64(value) }));
  const shown = [JSON.stringify({ ...account, hasPassword: true }), '', '', me].map((value, at) => ({
    key: stored[at].key,
    value: base64(value),
  }));
  for (const wrap of [(kvs) => ({ kvs }), (kvs) => ({ result: { events: kvs.map((kv) => ({ kv })) } })])
    assert.deepEqual(JSON.parse(withoutSecrets(JSON.stringify(wrap(stored)))), wrap(shown));
});
