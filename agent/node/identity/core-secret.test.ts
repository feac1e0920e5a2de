import assert from 'node:assert/strict';
import { statSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { hasCoreSecret, keyOfSecret, loadSecrets, saveSecrets, secretsFile } from './core-secret.ts';
import { caKeysOf, isRelayed, relayKeysOf } from './key-uses.ts';
import { clusterSubkey, fingerprint } from './keys.ts';

const [secret, open] = [Buffer.alloc(32, 7), Buffer.alloc(32, 1)];
const key = keyOfSecret(secret);
const secrets = { [fingerprint(key)]: secret.toString('base64') };

test('the derivation of a key from its core secret never changes', () => {
  assert.equal(key.toString('base64'), 'ob5GHcSxPYAGk9OI1r+qA1KkJ85SbtLKXXEVBZJjZxQ=');
  assert.deepEqual([key, secret, open].map(hasCoreSecret), [true, false, false]);
});

test("etcd's authority comes from the secret, and that of the relays from the key", () => {
  assert.deepEqual(caKeysOf({ current: key, secrets }), [clusterSubkey(secret, 'ca')]);
  assert.deepEqual(caKeysOf({ current: key }), [clusterSubkey(key, 'ca')]);
  assert.deepEqual(relayKeysOf({ current: key, secrets }), caKeysOf({ current: key }));
});

test('a node without the secret turns to the relays before etcd presents new certificates', () => {
  const during = (phase, more = {}) =>
    isRelayed({ current: open, next: { rotation: '', phase, key }, ...more });
  const phases = ['distribute', 'use', 'trust', 'certify', 'drop'];
  assert.deepEqual(
    phases.filter((phase) => during(phase)),
    ['trust', 'certify', 'drop'],
  );
  assert.deepEqual(
    phases.filter((phase) => during(phase, { secrets })),
    [],
  );
});

test('the file of secrets is private, opens in version 1, and counts as none when damaged', async (t) => {
  const { folder } = makeSandbox(t);
  await saveSecrets(folder, secrets);
  assert.equal(statSync(secretsFile(folder)).mode & 0o777, 0o600);
  writeFileSync(secretsFile(folder), `{"version":1,"secrets":${JSON.stringify(secrets)}}`);
  assert.deepEqual(await loadSecrets(folder), secrets);
  for (const text of ['', '{"version":1,"secrets":{"a":"short"}}']) {
    writeFileSync(secretsFile(folder), text);
    assert.equal(await loadSecrets(folder), undefined);
  }
});
