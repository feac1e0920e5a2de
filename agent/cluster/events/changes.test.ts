import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IDS, sampleMember, sampleSnapshot } from '../../testing/snapshot.ts';
import { changesBetween, type Observed } from './changes.ts';

const BEFORE: Observed = sampleSnapshot();
const told = (after: Observed, before: Observed = BEFORE) =>
  changesBetween(before, after).map(({ kind, summary }) => `${kind}: ${summary}`);

function withMembers(...members: ReturnType<typeof sampleMember>[]): Observed {
  return { ...BEFORE, gossip: { running: true, members } };
}

test('an unchanged state gives no events, and neither does the first look', () => {
  assert.deepEqual(told(sampleSnapshot()), []);
  assert.deepEqual(told({ ...sampleSnapshot(), refusals: [] }, {}), []);
});

test('members join, fail, leave, return, move and are forgotten', () => {
  assert.deepEqual(
    told(
      withMembers(
        sampleMember(0),
        sampleMember(1, 'failed'),
        { ...sampleMember(3), address: '10.9.9.9' },
        sampleMember(2, 'left'),
      ),
    ),
    [
      'member.failed: beta failed: it no longer answers',
      'member.returned: delta returned',
      'member.moved: delta moved from 192.168.1.4 to 10.9.9.9',
      'member.left: gamma left',
    ],
  );
  const three = withMembers(sampleMember(0), sampleMember(1), sampleMember(2));
  assert.deepEqual(told(BEFORE, three), ['member.failed: delta failed: it no longer answers']);
  assert.deepEqual(told(withMembers(...[0, 1, 2, 3].map((index) => sampleMember(index))), three), [
    'member.joined: delta joined',
  ]);
  assert.deepEqual(told(three), ['member.forgotten: delta was forgotten']);
});

test('a restart of Serf does not report every member as joined', () => {
  const stopped: Observed = { ...BEFORE, gossip: { running: false, members: [] } };
  const empty: Observed = { ...BEFORE, gossip: { running: true, members: [] } };
  assert.deepEqual([...told(stopped), ...told(empty, stopped), ...told(BEFORE, empty)], []);
});

test('changes of leader, quorum, voters and genesis are events', () => {
  const { consensus } = sampleSnapshot();
  assert.ok(consensus);
  const [a, b, c, d] = IDS;
  const next: Observed = {
    ...BEFORE,
    consensus: { ...consensus, quorum: false, leader: a, voters: [a, c, d] },
  };
  assert.deepEqual(told(next), [
    'quorum.lost: the quorum is lost, or unreachable from this node',
    'leader.changed: alpha is the leader',
    'voter.added: delta is a voter',
    'voter.removed: beta is no longer a voter',
  ]);
  assert.equal(changesBetween(BEFORE, next)[1]?.details?.before, b);
  const { genesis: _genesis, ...young } = consensus;
  assert.deepEqual(told(BEFORE, { ...BEFORE, consensus: { ...young, confirmed: false } }), [
    'cluster.genesis: joined the cluster 0f8fad5b, founded by beta',
  ]);
  assert.deepEqual(told(BEFORE, { ...BEFORE, consensus: { ...consensus, confirmed: false } }), [
    'cluster.confirmed: the cluster 0f8fad5b is confirmed',
  ]);
});

test('an unreachable etcd removes no voters', () => {
  const { consensus } = sampleSnapshot();
  assert.ok(consensus);
  const silent: Observed = { ...BEFORE, consensus: { ...consensus, voters: [] } };
  assert.deepEqual([...told(silent), ...told(BEFORE, silent)], []);
});

test('taken and lost roles are events, also when the same holder takes its role again', () => {
  const { registry } = sampleSnapshot();
  assert.ok(registry);
  const [, , c] = IDS;
  const again: Observed = {
    ...BEFORE,
    registry: { ...registry, holders: [{ role: 'page', id: c, fence: '30', since: '' }], evicted: [IDS[3]] },
  };
  assert.deepEqual(told(again), ['role.taken: gamma took the role page', 'node.evicted: delta was evicted']);
  assert.deepEqual(told({ ...BEFORE, registry: { ...registry, holders: [] } }), [
    'role.lost: gamma lost the role page; nobody holds it',
  ]);
});

test('conditions, addresses and refusals are events, each reported once', () => {
  const link = (address: string) => [
    {
      name: 'eth0',
      index: 2,
      mac: '',
      multicast: true,
      addresses: [{ family: 'IPv4' as const, address, prefix: 24 }],
    },
  ];
  const condition = { code: 'gossip.port-busy', summary: 'port 7946 is taken', state: 'waiting' as const };
  const moment = '2026-01-01T00:00:01.000Z';
  const refusal = (address: string, times: number) => ({
    address,
    code: 'replayed',
    reason: 'replayed card',
    times,
    first: moment,
    last: moment,
  });
  const after: Observed = {
    ...BEFORE,
    links: link('10.0.0.2'),
    conditions: [condition],
    refusals: [refusal('10.0.0.9', 1), ...(BEFORE.refusals ?? [])],
  };
  assert.deepEqual(told(after, { ...BEFORE, links: link('10.0.0.1') }), [
    'address.gained: gained the address 10.0.0.2 (eth0)',
    'address.lost: lost the address 10.0.0.1 (eth0)',
    'condition.begun: port 7946 is taken',
    'peer.refused: 10.0.0.9 failed authentication: replayed card',
  ]);
  const more = { ...after, refusals: [refusal('10.0.0.9', 20), ...(BEFORE.refusals ?? [])] };
  assert.deepEqual(told(more, after), [], 'the same peer again is no news');
  assert.deepEqual(told({ ...after, conditions: [] }, after), [
    'condition.ended: resolved: port 7946 is taken',
  ]);
});
