import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { publicKeyOf, publicKeyText, signatureText, signKeyOf } from '../../../build/trust/minisign.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { pinReleaseKey, recordSerial, replaceReleaseKey, type Signed, verifyRelease } from './trust.ts';

const [OURS, THEIRS] = [signKeyOf(Buffer.alloc(32, 1)), signKeyOf(Buffer.alloc(32, 2))];
const [OUR_TEXT, THEIR_TEXT] = [publicKeyText(publicKeyOf(OURS)), publicKeyText(publicKeyOf(THEIRS))];
const DIGEST = 'a'.repeat(64);
const sums = `${DIGEST}  file\n`;
const signed = (comment: string, key = OURS): Signed => ({
  sums,
  signature: signatureText(Buffer.from(sums), key, comment),
});

test('a node without a key warns, believes no serial, and records none', async (t) => {
  const { paths } = makeSandbox(t);
  const { serial, warning = '' } = await verifyRelease(paths, 'image', signed('serial:9'), DIGEST);
  assert.equal(serial, 0);
  assert.match(warning, /no release key/);
  await recordSerial(paths, 'image', 9);
  assert.equal(existsSync(paths.state), false);
});

test("the image's key refuses what is unsigned, foreign, edited or not listed", async (t) => {
  const { paths, put } = makeSandbox(t);
  put('etc/release.pub', OUR_TEXT);
  const good = signed('timestamp:3\tserial:7');
  assert.deepEqual(await verifyRelease(paths, 'image', good, DIGEST), { serial: 7 });
  assert.deepEqual(await verifyRelease(paths, 'image', signed('timestamp:3'), DIGEST), { serial: 3 });
  await assert.rejects(verifyRelease(paths, 'image', { sums }, DIGEST), { code: 'release.unsigned' });
  await assert.rejects(verifyRelease(paths, 'image', good, 'b'.repeat(64)), { code: 'release.damaged' });
  for (const bad of [
    signed('serial:7', THEIRS),
    { ...good, sums: `${DIGEST}  other\n` },
    { sums, signature: good.signature?.replace('serial:7', 'serial:8') },
    { sums, signature: good.signature?.slice(0, 100) },
  ])
    await assert.rejects(verifyRelease(paths, 'image', bad, DIGEST), { code: 'release.foreign' });
  await assert.rejects(pinReleaseKey(paths, THEIR_TEXT), { code: 'release.foreign', fix: /--replace/ });
  assert.equal(existsSync(paths.state), false);
});

test('a recorded serial only rises, and pins the key against a later image', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('etc/release.pub', OUR_TEXT);
  for (const serial of [7, 5]) await recordSerial(paths, 'image', serial);
  put('etc/release.pub', THEIR_TEXT);
  await pinReleaseKey(paths, OUR_TEXT);
  await assert.rejects(verifyRelease(paths, 'image', signed('serial:6'), DIGEST), { code: 'release.older' });
  assert.deepEqual(await verifyRelease(paths, 'image', signed('serial:7'), DIGEST), { serial: 7 });
  assert.deepEqual(await verifyRelease(paths, 'agent', signed('serial:6'), DIGEST), { serial: 6 });
});

test('of two keys that are pinned at once, one is refused', async (t) => {
  const { paths } = makeSandbox(t);
  const both = await Promise.allSettled([OUR_TEXT, THEIR_TEXT].map((key) => pinReleaseKey(paths, key)));
  assert.deepEqual(both.map(({ status }) => status).sort(), ['fulfilled', 'rejected']);
});

test('stored files of version 1 open; damaged ones refuse all until the key is replaced', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/release.pub', OUR_TEXT);
  put('state/release-agent.json', '{"version":1,"serial":7}\n');
  await assert.rejects(verifyRelease(paths, 'agent', signed('serial:6'), DIGEST), { code: 'release.older' });
  for (const file of ['release-agent.json', 'release.pub']) {
    put(`state/${file}`, '');
    await assert.rejects(verifyRelease(paths, 'agent', signed('serial:8'), DIGEST), {
      code: 'release.state',
      message: new RegExp(file),
    });
  }
  await assert.rejects(replaceReleaseKey(paths, 'release.pub'), { code: 'release.key' });
  await replaceReleaseKey(paths, THEIR_TEXT);
  assert.deepEqual(await verifyRelease(paths, 'agent', signed('serial:1', THEIRS), DIGEST), { serial: 1 });
});
