import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClockResets } from './clock-resets.ts';
import { parseDump } from './config.ts';

const DUMP = parseDump(
  `secret\town\t51820\toff\n${['a', 'b'].map((key) => `${key}\t(none)\t(none)\t(none)\t7\t0\t0\toff\n`).join('')}`,
);
const cardsOf = (a: number | undefined) => [
  { card: { meshKey: 'a', bootedAt: a } },
  { card: { meshKey: 'b', bootedAt: 500 } },
];
const refuse = () => Promise.reject(new Error('WireGuard was told'));

test('a peer whose clock was set is removed once, and after a failure at the next pass', async () => {
  const resets = createClockResets();
  await resets.apply(cardsOf(9_000), DUMP, refuse);
  await assert.rejects(resets.apply(cardsOf(5_400), DUMP, refuse));
  const told: string[] = [];
  const { dump, removed } = await resets.apply(cardsOf(5_400), DUMP, async (_, kept) =>
    told.push(...kept.map(({ publicKey }) => publicKey)),
  );
  assert.deepEqual([told, [...removed], dump.peers], [['b'], ['a'], DUMP.peers.slice(1)]);
  assert.equal((await resets.apply(cardsOf(5_400), DUMP, refuse)).dump, DUMP);
});

test('a peer keeps its session when its agent is replaced by an older or a newer one', async () => {
  const resets = createClockResets();
  for (const bootedAt of [undefined, 9_000, undefined]) {
    assert.equal((await resets.apply(cardsOf(bootedAt), DUMP, refuse)).removed.size, 0);
  }
});
