import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { refusedKeyOf } from '../../node/identity/refused-key.ts';
import { announcementOf, judgeBeacon } from './announcement.ts';
import { beaconKey } from './beacon.ts';
import { identityOf } from './testing/peers.ts';

const [OURS, THEIRS] = [beaconKey(Buffer.alloc(32, 1)), beaconKey(Buffer.alloc(32, 2))];
const [HERE, THERE] = ['aa'.repeat(8), 'bb'.repeat(8)];
const NODE = {
  id: identityOf(1).id,
  instance: THERE,
  settings: DEFAULT_SETTINGS,
  genesis: 'a-b-c',
  key: OURS,
  refusedKey: undefined,
};

test('a node with a key announces itself, one that waits for enrolment is silent', () => {
  const bytes = announcementOf(NODE) ?? assert.fail();
  const { beacon, ...rest } = judgeBeacon(bytes, [OURS], HERE);
  assert.deepEqual([beacon?.id, beacon?.peerPort, beacon?.genesis], [NODE.id, 7947, 'a-b-c']);
  assert.deepEqual(rest, {});
  assert.equal(announcementOf({ ...NODE, key: undefined }), undefined);
});

test('our own beacons mean nothing when they come back', () => {
  const bytes = announcementOf(NODE) ?? assert.fail();
  assert.deepEqual(judgeBeacon(bytes, [OURS], THERE), {});
  assert.equal(judgeBeacon(bytes, [THEIRS], THERE).hint, undefined);
});

test('a beacon with another key is refused, and names a place to ask for that key', () => {
  const bytes = announcementOf(NODE) ?? assert.fail();
  const { hint, refused, beacon } = judgeBeacon(bytes, [THEIRS], HERE);
  assert.deepEqual([hint?.fingerprint, hint?.peerPort], [OURS.fingerprint, 7947]);
  assert.equal(refused?.code, 'other-key');
  assert.equal(beacon, undefined);
  const guest = judgeBeacon(bytes, [], HERE);
  assert.equal(guest.hint?.fingerprint, OURS.fingerprint);
  assert.equal(guest.refused, undefined, 'a node without a key refuses nobody');
});

test('a node with an invalid key is refused by its cluster, but is no place to ask at', async () => {
  const refusedKey = await refusedKeyOf('CLUSTEROS_KEY', 'no key', 'it is not base64');
  const bytes = announcementOf({ ...NODE, key: undefined, refusedKey }) ?? assert.fail();
  const { hint, refused } = judgeBeacon(bytes, [OURS], HERE);
  assert.equal(hint, undefined);
  assert.equal(refused?.code, 'other-key');
});
