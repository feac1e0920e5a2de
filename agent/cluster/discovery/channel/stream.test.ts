import assert from 'node:assert/strict';
import { test } from 'node:test';
import { identityOf, keyOf, startPeer } from '../testing/peers.ts';
import type { Handler } from './types.ts';

const SIZE = { streamBytes: 2 ** 20 };

/** Says what it gets, backwards, on a connection that stays. */
const reverse: Handler = async (_peer, _body, keep) => {
  if (keep === undefined) throw new Error('a connection that stays is needed');
  keep({ mostBytes: 2 ** 20, answer: async (message) => Buffer.from(message).reverse() });
  return 'ready';
};

test('members authenticate once on a connection, and use it for many large messages', async (t) => {
  const [a, b] = [await startPeer(t, 1), await startPeer(t, 2)];
  b.channel.handle('reverse', reverse);
  const { answer, peer, stream } = await a.channel.open(b.target, 'reverse', {}, SIZE);
  assert.ok(stream);
  t.after(stream.close);
  assert.deepEqual([answer, peer?.id], ['ready', b.id]);
  for (let size = 1; size < 2 ** 20; size *= 7) {
    const message = Buffer.alloc(size, 'abcdefg');
    assert.deepEqual(await stream.ask(message, 5_000), Buffer.from(message).reverse());
  }
  // Larger than agreed: the connection ends, and with it every question.
  await assert.rejects(stream.ask(Buffer.alloc(2 ** 20 + 1), 5_000), { code: /ECONNRESET|EPIPE/ });
  await assert.rejects(stream.ask(Buffer.alloc(1), 5_000), { code: 'ECONNRESET' });
});

test('strangers, unknown requests and silent handlers get no lasting connection', async (t) => {
  const b = await startPeer(t, 2);
  b.channel.handle('reverse', reverse);
  const stranger = await startPeer(t, 3, { keys: [keyOf(9)] });
  const refused = await stranger.channel.open(b.target, 'reverse', {}, SIZE);
  assert.deepEqual([refused.refused?.code, refused.stream], ['other-key', undefined]);
  const a = await startPeer(t, 1);
  assert.equal((await a.channel.open(b.target, 'nothing', {}, SIZE)).refused?.code, 'unknown-kind');
  assert.equal((await a.channel.call(b.target, 'reverse', {})).refused?.code, 'failed');
});

test('a connection ends when its member is evicted or its cluster key was replaced', async (t) => {
  const evicted = new Set<string>();
  const keys = [keyOf(1)];
  const b = await startPeer(t, 2, { evicted, keys });
  b.channel.handle('reverse', reverse);
  const a = await startPeer(t, 1);
  const [one, two] = [
    (await a.channel.open(b.target, 'reverse', {}, SIZE)).stream,
    (await a.channel.open(b.target, 'reverse', {}, SIZE)).stream,
  ];
  assert.equal((await one?.ask(Buffer.from('ab'), 5_000))?.toString(), 'ba');
  evicted.add(identityOf(1).id);
  await assert.rejects(async () => one?.ask(Buffer.from('ab'), 5_000), { code: 'ECONNRESET' });
  evicted.clear();
  assert.equal((await two?.ask(Buffer.from('ab'), 5_000))?.toString(), 'ba');
  keys.splice(0, 1, keyOf(5));
  await assert.rejects(async () => two?.ask(Buffer.from('ab'), 5_000), { code: 'ECONNRESET' });
});
