import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { KEYS } from '../../base/records/keys.ts';
import type { ClusterKey } from '../../node/identity/key-uses.ts';
import { fingerprint, wireguardKeys } from '../../node/identity/keys.ts';
import { inTime, RETIRED_MS, retire } from '../../node/identity/retired-keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { REKEY } from '../discovery/channel/answering.ts';
import { identityOf, keyOf, startPeer } from '../discovery/testing/peers.ts';
import { answerRekey, believed, catchUp, type Given, readGiven } from './rekey.ts';
import { beginRotation, moveRotation, readRotation } from './rotation-records.ts';

const OLD = Buffer.alloc(32, 1);
const recipient = (byte: number) => ({
  id: identityOf(byte).id,
  meshKey: wireguardKeys(identityOf(byte).seed).publicKey.toString('base64'),
});

/** A member that went through a change of the key from OLD, with real records and a real channel. */
async function member(t: TestContext, recipients: readonly number[]) {
  const etcd = createMemoryEtcd();
  const { rotation } = await beginRotation(etcd, recipients.map(recipient), OLD, randomBytes, new Date(0));
  const evicted = new Set<string>();
  const server = await startPeer(t, 1, {
    keys: [keyOf(2)],
    retired: retire([], OLD, new Date()),
    evicted,
  });
  const deps = { etcd, fingerprints: () => [rotation.newFingerprint] };
  const named: (string | undefined)[] = [];
  server.channel.handle(REKEY, async ({ id, replacedKey }) => {
    named.push(replacedKey);
    return answerRekey(deps, id, replacedKey);
  });
  const finish = async () => {
    const stored = (await readRotation(etcd)) ?? assert.fail();
    await moveRotation(etcd, stored, { phase: 'done' });
  };
  return { etcd, rotation, server, evicted, finish, named };
}

const ask = (peer: Awaited<ReturnType<typeof startPeer>>, at: Awaited<ReturnType<typeof member>>, byte = 1) =>
  peer.channel.call(at.server.target, REKEY, {}, { replaced: keyOf(byte).fingerprint });

test('a node that was off gets the new key with its old one, and no other node can read it', async (t) => {
  const at = await member(t, [3, 4]);
  await at.finish();
  const sleeper = await startPeer(t, 3, { keys: [keyOf(1)] });
  const { answer, peer } = await ask(sleeper, at);
  const given = readGiven(answer, wireguardKeys(identityOf(3).seed).privateKey) ?? assert.fail();
  assert.equal(fingerprint(given.key), at.rotation.newFingerprint);
  assert.equal(given.phase, 'done');
  assert.equal(peer?.id, at.server.id);
  assert.equal(readGiven(answer, wireguardKeys(identityOf(4).seed).privateKey), undefined);
  assert.deepEqual(at.server.refusals.list(), []);
});

test('a node that already sends with the new key asks with the old one', async (t) => {
  const at = await member(t, [3]);
  const behind = await startPeer(t, 3, { keys: [keyOf(2), keyOf(1)] });
  await ask(behind, at);
  assert.deepEqual(at.named, [fingerprint(OLD)]);
});

test('the old key allows only that request', async (t) => {
  const at = await member(t, [3]);
  const sleeper = await startPeer(t, 3, { keys: [keyOf(1)] });
  const { refused } = await sleeper.channel.call(
    at.server.target,
    'card',
    {},
    { replaced: fingerprint(OLD) },
  );
  assert.equal(refused?.code, 'other-key');
  assert.equal((await sleeper.channel.call(at.server.target, 'card', {})).refused?.code, 'other-key');
});

test('evicted, unregistered and unknown nodes get no key', async (t) => {
  const at = await member(t, [3, 5]);
  at.evicted.add(identityOf(3).id);
  const evicted = await startPeer(t, 3, { keys: [keyOf(1)] });
  assert.equal((await ask(evicted, at)).refused?.code, 'evicted');
  await at.etcd.put(KEYS.evicted(identityOf(5).id), '{}');
  const later = await startPeer(t, 5, { keys: [keyOf(1)] });
  assert.match((await ask(later, at)).refused?.reason ?? '', /evicted/);
  const unknown = await startPeer(t, 6, { keys: [keyOf(1)] });
  assert.match((await ask(unknown, at)).refused?.reason ?? '', /not registered/);
  const stranger = await startPeer(t, 7, { keys: [keyOf(9)] });
  assert.equal((await ask(stranger, at, 9)).refused?.code, 'other-key');
  assert.match(at.server.lines.join(''), /never ours/);
});

test('a member without the new key, or with the same one, gives none', async () => {
  const etcd = createMemoryEtcd();
  const deps = { etcd, fingerprints: () => ['01234567'] };
  await assert.rejects(answerRekey(deps, recipient(3).id, 'aabbccdd'), { code: 'rekey.none' });
  const { rotation } = await beginRotation(etcd, [recipient(3)], OLD, randomBytes, new Date(0));
  const { newFingerprint } = rotation;
  await assert.rejects(answerRekey(deps, recipient(3).id, 'aabbccdd'), { code: 'rekey.behind' });
  await assert.rejects(answerRekey(deps, recipient(3).id, newFingerprint), { code: 'rekey.same' });
  await assert.rejects(answerRekey(deps, recipient(3).id, undefined), { code: 'rekey.no-key' });
});

test('the new key is accepted only from a majority of the last voters', () => {
  const given = (byte: number, phase: Given['phase'] = 'done'): Given => ({
    rotation: 'ab',
    number: 1,
    phase,
    key: Buffer.alloc(32, byte),
  });
  const known = ['a', 'b', 'evil'];
  assert.equal(believed(new Map([['evil', given(6)]]), known), undefined);
  const two = new Map([
    ['evil', given(6)],
    ['a', given(2)],
  ]);
  assert.equal(believed(two, known), undefined);
  assert.deepEqual(believed(new Map([...two, ['b', given(2)]]), known)?.key, Buffer.alloc(32, 2));
  const invented = new Map([...two, ...['x', 'y', 'z'].map((id) => [id, given(6)] as const)]);
  assert.equal(believed(invented, known), undefined);
  assert.deepEqual(believed(new Map([['a', given(2)]]), ['a'])?.key, Buffer.alloc(32, 2));
  assert.equal(believed(new Map([['a', given(2)]]), []), undefined);
  const phases = new Map([
    ['a', given(2, 'certify')],
    ['b', given(2, 'drop')],
  ]);
  assert.equal(believed(phases, known)?.phase, 'certify');
});

test('a node that meets a later change takes its key only when its certificate would be accepted', () => {
  const [second, third] = [Buffer.alloc(32, 2), Buffer.alloc(32, 3)];
  const later = (phase: Given['phase']): Given => ({
    ...{ rotation: 'b', number: 2, phase },
    ...{ key: third, oldFingerprint: fingerprint(second) },
  });
  const taken = (held: ClusterKey, phase: Given['phase']) => {
    const next = catchUp(held, later(phase));
    return next && `${next.key[0]} ${next.phase}`;
  };
  assert.equal(taken({ current: second }, 'trust'), undefined);
  assert.equal(taken({ current: second }, 'certify'), '3 certify');
  assert.equal(taken({ current: OLD }, 'certify'), undefined);
  assert.equal(taken({ current: OLD }, 'done'), '3 drop');
  // The others gossip with it, and wait for it.
  const halfway = { current: OLD, next: { rotation: 'a', phase: 'use', key: second } } as const;
  assert.equal(taken(halfway, 'distribute'), '2 drop');
});

test('a replaced key is kept for thirty days, only to prove that a node had it', () => {
  const now = new Date('2026-01-01T00:00:00Z');
  const [first] = retire([], OLD, now);
  assert.ok(first);
  assert.ok(!JSON.stringify(first).includes(OLD.toString('base64').slice(0, 20)));
  assert.equal(retire([first], OLD, now).length, 1);
  const later = (ms: number) => inTime([first], new Date(now.getTime() + ms)).length;
  assert.deepEqual([later(RETIRED_MS - 1), later(RETIRED_MS)], [1, 0]);
});

test('an invalid answer gives no key', () => {
  const { privateKey } = wireguardKeys(identityOf(3).seed);
  const almost = { rotation: 'ab'.repeat(8), phase: 'done', newFingerprint: '00000000' };
  for (const answer of [undefined, null, 7, {}, almost, { ...almost, sealed: 'x'.repeat(2_000) }]) {
    assert.equal(readGiven(answer, privateKey), undefined);
  }
});
