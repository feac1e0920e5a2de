import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { refusedKeyOf } from '../../node/identity/refused-key.ts';
import { readFacts } from '../../node/status/facts.ts';
import { conditionsOf } from '../../node/status/status.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Contact } from '../engine/resources.ts';
import { beaconKey, claimOf, decodeBeacon, refusedBeacon } from './beacon.ts';
import { invalidKeyController } from './invalid-key.ts';
import { identityOf, startPeer } from './testing/peers.ts';

const TEXT = 'WRONG-KEY-WILL-BE-REJECTED';
const refusedKey = await refusedKeyOf('CLUSTER_AUTH_KEY', TEXT, 'it is not base64');

test('an invalid key text always derives the same proof, on every machine', () => {
  assert.equal(refusedKey.fingerprint, '3d3b901f');
  assert.equal(refusedKey.proof.length, 32);
});

test('a node with an invalid key text holds no key, and says what is wrong and what to do', async (t) => {
  const { paths, environment } = makeSandbox(t);
  const given = { ...environment, CLUSTER_AUTH_KEY: TEXT };
  const facts = await readFacts(paths, given, { mayCreateIdentity: true });
  assert.equal(facts.key, undefined);
  assert.equal(facts.refusedKey?.fingerprint, refusedKey.fingerprint);
  const [condition] = conditionsOf(facts, [], [], 0);
  assert.equal(condition?.code, 'key.unusable');
  assert.equal(condition.state, 'misconfigured');
  assert.match(condition.summary, /^CLUSTER_AUTH_KEY is not a valid cluster key/);
  assert.match(condition.evidence ?? '', /it is not base64; expected base64 of 32 bytes/);
  assert.match(condition.endedBy, /openssl rand -base64 32/);
  assert.ok(!JSON.stringify(condition).includes(TEXT));
  const again = await readFacts(paths, given, { mayCreateIdentity: true, before: facts });
  assert.equal(again.refusedKey, facts.refusedKey, 'it is stretched once');

  mkdirSync(path.join(paths.seed, 'clusteros'), { recursive: true });
  writeFileSync(path.join(paths.seed, 'clusteros', 'cluster.key'), Buffer.alloc(32, 7).toString('base64'));
  const mended = await readFacts(paths, given, { mayCreateIdentity: true, before: facts });
  assert.deepEqual([mended.key, mended.refusedKey], [Buffer.alloc(32, 7), undefined]);
});

test('members refuse its beacon, and no node is sent to it', () => {
  const bytes = refusedBeacon(refusedKey, identityOf(3).id, 'ab'.repeat(8));
  const reason = `it has another cluster key (fingerprint ${refusedKey.fingerprint})`;
  assert.equal(decodeBeacon(bytes, [beaconKey(Buffer.alloc(32, 1))])?.refused?.reason, reason);
  assert.equal(claimOf(bytes), undefined);
});

test('no cluster key matches it, not even its own bytes used as one', () => {
  const bytes = refusedBeacon(refusedKey, identityOf(3).id, 'ab'.repeat(8));
  const made = { ...beaconKey(refusedKey.proof), fingerprint: refusedKey.fingerprint };
  assert.equal(decodeBeacon(bytes, [made])?.refused?.code, 'altered');
});

test('a machine in its join list logs its failed authentication', async (t) => {
  const member = await startPeer(t, 1);
  const contacts: Contact[] = [{ address: '127.0.0.1', peerPort: member.port, via: 'join', heardMs: 0 }];
  const seen = { facts: { refusedKey }, contacts };
  const view = { get: (name: string) => seen[name as keyof typeof seen] as never, nudge: () => {} };
  await invalidKeyController().reconcile(view, new AbortController().signal);
  assert.match(
    member.lines.join(''),
    new RegExp(`failed authentication: .*fingerprint ${refusedKey.fingerprint}`),
  );
});
