import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { createJoinLists } from './join-lists.ts';
import { joinsOf } from './joins.ts';

function lists(known: Record<string, string[]>) {
  const found: string[] = [];
  const asked: string[] = [];
  const clock = { nowMs: 0 };
  const joinLists = createJoinLists({
    resolver: {
      addressesOf: async (host) => {
        asked.push(host);
        return known[host] ?? Promise.reject(Object.assign(new Error('no such host'), { code: 'ENOTFOUND' }));
      },
      serviceTargets: async () => [],
    },
    now: () => clock.nowMs,
    random: () => 0.5,
    found: ({ address, peerPort, via }) => found.push(`${via} ${address} ${peerPort}`),
    ended: () => {},
  });
  const look = async (...join: string[]) => {
    joinLists.look(joinsOf({ join, port: 7947 }, 7946));
    await turn();
  };
  return { joinLists, found, asked, clock, look };
}

test('names that resolve are contacts, and are resolved again after a minute', async () => {
  const { joinLists, found, asked, clock, look } = lists({ one: ['10.0.0.1'] });
  await look('one');
  await look('one');
  assert.deepEqual(found, ['join 10.0.0.1 7947']);
  assert.equal(joinLists.pauseMs(), 60_000);
  clock.nowMs = 60_000;
  await look('one');
  assert.deepEqual(asked, ['one', 'one']);
});

test('failures are reported only while no entry leads anywhere', async () => {
  const { joinLists, look } = lists({ one: ['10.0.0.1'] });
  assert.deepEqual(joinLists.failures(), []);
  await look('lost', 'gone');
  assert.deepEqual(joinLists.failures(), ['lost: ENOTFOUND', 'gone: ENOTFOUND']);
  assert.equal(joinLists.pauseMs(), 1_000);
  await look('lost', 'one');
  assert.deepEqual(joinLists.failures(), []);
  await look('lost');
  assert.deepEqual(joinLists.failures(), ['lost: ENOTFOUND']);
});
