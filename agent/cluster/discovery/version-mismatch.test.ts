import assert from 'node:assert/strict';
import { test } from 'node:test';
import { peerTls } from '../../base/host.ts';
import { FULL_VERSION } from '../../base/version.ts';
import { parseCard } from './card.ts';
import { keyOf, startPeer } from './testing/peers.ts';
import { refusalWords } from './version-mismatch.ts';

const NEWER = Buffer.from(JSON.stringify({ version: 2, versions: { agent: '0.9.0' } }));
const BOTH = `(written by agent 0.9.0, read by agent ${FULL_VERSION})`;

test('a card of a newer agent is refused with both versions, and not as an intruder', () => {
  assert.equal(
    refusalWords(parseCard(NEWER, '10.42.0.0/16').refused),
    `is not understood: its card was written for a newer Cluster-OS ${BOTH}`,
  );
  assert.equal(refusalWords({ code: 'other-key', reason: 'a' }), 'failed authentication: a');
});

test('a request of a newer agent is refused with both versions, which that agent gets too', async (t) => {
  const peer = await startPeer(t, 1);
  const { fingerprint, channel: key } = keyOf(1);
  const { body } = await peerTls.call({
    ...{ ...peer.target, identity: `key:${fingerprint}`, key, answerBytes: 65_536, timeoutMs: 30_000 },
    body: () => Buffer.from(JSON.stringify({ card: { body: NEWER.toString('base64') }, novel: true })),
  });
  const reason = `its request has an unknown format ${BOTH}`;
  assert.deepEqual(peer.refusals.list().map(refusalWords), [`is not understood: ${reason}`]);
  assert.equal(JSON.parse(body.toString()).refused, reason);
});
