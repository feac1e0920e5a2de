import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { clock } from '../../base/host.ts';
import { KEYS } from '../../base/records/keys.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { readRegistry } from '../registry/read.ts';
import { closing, lockOutStep } from './lock-out.ts';
import { beginRotation, moveRotation, readRotation, takeSealed } from './rotation-records.ts';

const [MEMBER, INTRUDER, SLEEPER] = ['A', 'B', 'C'].map((letter) => letter.repeat(44));

/** A cluster that closes, and whose key was just replaced for one member. */
async function rotated() {
  const [etcd, old, now] = [createMemoryEtcd(), randomBytes(32), new Date()];
  const { publicKey, privateKey } = wireguardKeys(randomBytes(32));
  const rotate = (key) =>
    beginRotation(etcd, [{ id: MEMBER, meshKey: publicKey.toString('base64') }], key, randomBytes, now);
  await etcd.txn({ compare: [], success: closing(undefined, { current: old }, now) });
  const current = await takeSealed(etcd, (await rotate(old)).rotation, MEMBER, privateKey);
  await moveRotation(etcd, await readRotation(etcd), { phase: 'done' });
  const present = [MEMBER, INTRUDER].map((id) => ({ card: { id }, provenMs: clock.monotonicMs() }));
  const resources = { clusterKey: { current }, cards: [...present, { card: { id: SLEEPER } }] };
  const step = (client) =>
    lockOutStep(
      { etcd: client, log: { warning() {} }, wallClock: () => now, randomBytes },
      { get: (name) => resources[name] },
    );
  return { etcd, step, rotateAgain: () => rotate(current) };
}

test('closing evicts a machine that joined meanwhile, and none that has long been off', async () => {
  const { etcd, step } = await rotated();
  await step(etcd);
  const { evicted, locksOut } = await readRegistry(etcd);
  assert.deepEqual([evicted, locksOut], [[INTRUDER], undefined]);
});

test('a voter that another one overtakes evicts nobody', async () => {
  for (const overtake of [(it) => it.rotateAgain(), (it) => it.etcd.delete(KEYS.lockOut)]) {
    const cluster = await rotated();
    const { etcd, step } = cluster;
    const range = async (key, options) => {
      if (key.includes('rotation-sealed')) await overtake(cluster);
      return etcd.range(key, options);
    };
    await step({ ...etcd, range });
    assert.deepEqual((await readRegistry(etcd)).evicted, []);
  }
});

test('the first stick can ask for admission after any number of evictions', () => {
  const keys = Array.from({ length: 50 }, () => randomBytes(32));
  const { seeds } = keys.reduce(
    (before, current) => JSON.parse(closing(before, { current }, new Date())[0].value),
    undefined,
  );
  assert.equal(seeds.length, 32);
  assert.deepEqual([seeds[0].fingerprint, seeds[31].fingerprint], [keys[0], keys[49]].map(fingerprint));
});
