import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Gossip, KnownCard } from '../engine/resources.ts';
import type { EtcdMember, EtcdStatus } from '../etcd/types.ts';
import { factsOf, type LeaderInputs, type LeaderMemory, NOTHING_MEASURED } from './leader-facts.ts';

const NEW: LeaderMemory = { ...NOTHING_MEASURED, failedMs: new Map() };
const memberOf = (name: string): EtcdMember => ({
  ...{ id: name, name, learner: false, peerUrls: [], clientUrls: [] },
});
const statusOf = (raftIndex: string, leader = 'me') =>
  ({ raftIndex, leader, clusterId: '1', version: '3.5.16' }) as EtcdStatus;
const cardOf = (id: string, uuid = 'u') =>
  ({
    card: {
      ...{ id, genesis: { uuid }, meshAddress: '10.42.0.9' },
      ...{ ports: { raft: 7373 }, versions: { etcd: '3.5.16' } },
    },
  }) as KnownCard;

const inputs = (nowMs: number, status: Gossip['members'][number]['status'] = 'alive'): LeaderInputs => ({
  ...{ self: 'me', uuid: 'u', ownPeerUrl: 'https://10.42.0.1:7373', graceMs: 60_000, nowMs },
  ...{ members: [memberOf('me'), memberOf('other')], status: statusOf('100') },
  cards: [cardOf('other'), cardOf('stranger', 'another cluster')],
  gossip: {
    running: true,
    members: [{ id: 'other', address: '', port: 1, status, tags: {}, sinceMs: 7 }],
  },
  mesh: { ready: true, driver: 'kernel', peers: [] },
});
const none = { leaving: new Set<string>(), evicted: new Set<string>(), lost: new Set<string>() };
const both = new Map([
  ['me', statusOf('100')],
  ['other', statusOf('50')],
]);

test('the time of silence counts from the first look without an answer', () => {
  const first = factsOf(NEW, inputs(1_000), both, none);
  assert.equal(first.facts.health.get('other')?.progress, 0.5);
  const silent = new Map([['me', statusOf('100')]]);
  const second = factsOf(first.memory, inputs(2_000), silent, none);
  const third = factsOf(second.memory, inputs(3_000), silent, none);
  const { reachable, sinceMs } = third.facts.health.get('other') ?? {};
  assert.deepEqual([reachable, sinceMs], [false, 2_000]);
  assert.equal(third.facts.health.get('me')?.sinceMs, 1_000);
});

test('a member without a leader is not reachable, although it answers', () => {
  const { facts } = factsOf(NEW, inputs(1_000), new Map([['other', statusOf('50', '0')]]), none);
  assert.equal(facts.health.get('other')?.reachable, false);
});

test('only nodes of this cluster that have neither left nor been evicted can vote', () => {
  const ids = (given: LeaderInputs, wishes = none) =>
    factsOf(NEW, given, both, wishes).facts.nodes.map(({ id }) => id);
  assert.deepEqual(ids(inputs(1_000)), ['me', 'other']);
  assert.deepEqual(ids(inputs(1_000, 'left')), ['me']);
  assert.deepEqual(ids(inputs(1_000), { ...none, evicted: new Set(['other']) }), ['me']);
});

test('a node that failed within the last minutes is marked, a new one is not', () => {
  const flapped = (before: LeaderMemory, nowMs: number) =>
    factsOf(before, inputs(nowMs), both, none).facts.nodes[1]?.flapped;
  assert.equal(flapped(NEW, 1_000), false);
  const { memory } = factsOf(NEW, inputs(1_000, 'failed'), both, none);
  assert.equal(flapped(memory, 2_000), true);
  assert.equal(flapped(memory, 400_000), false);
});

test('the leader waits before its first change, and times how long there are too many voters', () => {
  const first = factsOf(NEW, inputs(1_000), both, none);
  assert.equal(first.facts.lastChangeMs, 1_000);
  // Two voters, where one is enough for two nodes.
  assert.equal(factsOf(first.memory, inputs(9_000), both, none).facts.surplusSinceMs, 1_000);
});
