import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createConfirmations } from './confirmations.ts';

/** Asks from a node that is no member. @param nodes by name: what each answers, or nothing for one that is off */
function asking(nodes) {
  const names = Object.keys(nodes);
  const members = names.map((id) => ({ id, address: id, status: nodes[id] ? 'alive' : 'failed' }));
  const cards = names.map((id) => ({ card: { id, name: id, ports: { peer: 1 } } }));
  const call = async ({ address }, _kind, body) => ({
    peer: { id: address },
    answer: await nodes[address](body),
  });
  const get = (name) => ({ gossip: { members }, cards })[name];
  return createConfirmations({ channel: { handle: () => {}, call }, get, here: {} });
}

/** What the agent of a node answers. */
function node(here) {
  const channel = {
    handle: (_kind, handler) => {
      channel.handler = handler;
    },
  };
  createConfirmations({ channel, get: () => undefined, here });
  return (body) => channel.handler({}, body);
}

const OLDER = () => ({ isOpen: false });

test('a change waits for a slow node, but not for one that is off or has an older agent', async () => {
  let looks = 0;
  const slow = node({ hasWritten: () => ++looks > 3 });
  assert.deepEqual(await asking({ slow, off: undefined, older: OLDER }).written('7'), []);
  assert.ok(looks > 3);
});

test('a closed account waits for its sessions, and a node that is off is named', async () => {
  let looks = 0;
  const busy = node({ hasWritten: () => true, isOpen: async () => ++looks < 2 });
  assert.deepEqual(await asking({ busy, off: undefined, older: OLDER }).loggedOut(20_000, '7'), ['off']);
  assert.equal(looks, 2);
});

test('an older agent is known by its answer', async () => {
  const current = node({ hasWritten: () => true });
  assert.deepEqual(await asking({ current, off: undefined, older: OLDER }).outdated(), ['older']);
});
