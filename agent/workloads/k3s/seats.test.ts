import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chance } from '../../../test/chance.ts';
import { departed } from './api.ts';
import { missingMajority, planSeats } from './seats.ts';

const MINUTE = 60_000;

/** @param silent minutes of silence, by node */
function plan(
  servers: string,
  candidates: string,
  silent: Readonly<Record<string, number>> = {},
  members = 'abcdefg',
  planned = '',
) {
  return planSeats({
    servers: [...servers],
    candidates: [...candidates],
    members: new Set(members),
    planned: new Set(planned),
    silentMs: (id) => (silent[id] === undefined ? undefined : silent[id] * MINUTE),
  });
}

test('there are as many servers as voters, and never an even number', () => {
  assert.deepEqual(plan('a', 'a'), { come: [] });
  assert.deepEqual(plan('a', 'ab'), { come: [] });
  assert.deepEqual(plan('a', 'abc'), { come: ['b', 'c'] });
  assert.deepEqual(plan('abc', 'abcde'), { come: ['d', 'e'] });
  assert.deepEqual(plan('abcde', 'abcdefg'), { come: [] });
});

test('a server that works stays when the voters are others', () => {
  assert.deepEqual(plan('abc', 'cde'), { come: [] });
});

test('a dead server leaves before another comes, and only when one can', () => {
  assert.deepEqual(plan('abc', 'abc', { a: 60 }), { come: [] });
  assert.deepEqual(plan('abc', 'bcd', { a: 1 }), { leaves: 'a', come: [] });
  assert.deepEqual(plan('bc', 'bcd', { a: 1 }), { come: ['d'] });
  // By labels all of them stay candidates: a machine that restarts keeps its place.
  assert.deepEqual(plan('abc', 'abcd', { a: 1 }), { come: [] });
  assert.deepEqual(plan('abc', 'abcd', { a: 11 }), { leaves: 'a', come: [] });
});

test('servers are missed when those that answer are no majority', () => {
  const missing = (servers: string, silent: string) =>
    missingMajority({
      servers: [...servers],
      members: new Set('abc'),
      silentMs: (id) => (silent.includes(id) ? 1 : undefined),
    }).join('');
  assert.equal(missing('abc', ''), '');
  assert.equal(missing('abc', 'c'), '');
  assert.equal(missing('abc', 'bc'), 'bc');
  assert.equal(missing('a', 'a'), 'a');
  // Two need each other; and who left the cluster does not return.
  assert.equal(missing('ab', 'b'), 'b');
  assert.equal(missing('ad', ''), 'd');
});

test('a server that left the cluster leaves at once, unless it is the only one', () => {
  assert.deepEqual(plan('abc', 'bc', {}, 'bc'), { leaves: 'a', come: [] });
  assert.deepEqual(plan('a', 'b', {}, 'b'), { come: [] });
});

test('whatever fails and returns, a majority of the servers is never given up', (t) => {
  const random = chance(t);
  for (let round = 0; round < 3_000; round += 1) {
    let servers = 'a';
    const silent: Record<string, number> = {};
    for (let step = 0; step < 60; step += 1) {
      const id = random.pick([...'abcdefg']);
      if (id in silent) delete silent[id];
      else if (Object.keys(silent).length < 3) silent[id] = 0;
      for (const each of Object.keys(silent)) silent[each] = (silent[each] ?? 0) + random.next() * 8;
      const alive = [...'abcdefg'].filter((each) => !(each in silent));
      // Only who has a majority of the servers can change anything: etcd of Kubernetes refuses it otherwise.
      if ([...servers].filter((each) => alive.includes(each)).length * 2 <= servers.length) continue;
      const { leaves = '', come } = plan(servers, alive.slice(0, 5).join(''), silent);
      servers = [...[...servers].filter((each) => each !== leaves), ...come].join('');
      const living = [...servers].filter((each) => alive.includes(each));
      const said = `round ${round}: ${servers}, alive ${alive.join('')}`;
      assert.ok(living.length * 2 > servers.length, said);
      assert.equal(new Set(servers).size, servers.length, said);
      assert.ok(servers.length <= 5, said);
    }
  }
});

test('a node of Kubernetes goes when no member is it any more', () => {
  const node = (name: string, id?: string) => ({
    name,
    id,
    labels: {},
    isReady: true,
    isCordoned: false,
    isLeaving: false,
  });
  const nodes = [
    node('n1', 'a'),
    node('old', 'b'),
    // Installed again as c.
    node('n3', 'd'),
    node('n4', 'gone'),
    node('by-hand'),
    // Its name is not claimed yet.
    node('n5', 'e'),
  ];
  const names = { n1: 'a', n2: 'b', n3: 'c' };
  const called = new Map(Object.entries({ a: 'n1', b: 'n2', c: 'n3', d: 'n3', e: 'n5' }));
  assert.deepEqual(departed(nodes, { members: new Set('abcde'), called, names }), ['old', 'n3', 'n4']);
});

test('a server that restarts for an upgrade keeps its seat for 90 minutes', () => {
  for (const candidates of ['abcd', 'abd']) {
    assert.equal(plan('abc', candidates, { c: 89 }, 'abcd', 'c').leaves, undefined);
    assert.equal(plan('abc', candidates, { c: 90 }, 'abcd', 'c').leaves, 'c');
  }
});
