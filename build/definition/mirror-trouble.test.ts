import assert from 'node:assert/strict';
import { test } from 'node:test';
import { COMMAND } from '../host.ts';
import { planOf } from '../rootfs/testing/archive.ts';
import { releaseTrouble, wayPast } from './mirror-trouble.ts';

const { apt } = planOf('http://m.example/debian');
const URL = 'http://m.example/debian/dists/trixie/InRelease';
const WORDS = ['--definition', 'my lab.yaml', 'image', '--mirror', 'http://m.example/debian'];
const AGAIN = `${COMMAND} --definition 'my lab.yaml' image --mirror http://deb.debian.org/debian`;
const explain = (said: string) => releaseTrouble(apt, said, new Date('2031-02-03T04:05:06Z'), WORDS);

test('an expired Release names the clock, and the same command with the official mirror', () => {
  const error = explain(`E: Release file for ${URL} is expired (invalid since 9d 1h 2min 3s).`);
  assert.equal(error?.code, 'mirror.expired');
  assert.match(error.message, /has expired.*2031-02-03 04:05 UTC/);
  assert.equal(error.fix?.slice(-AGAIN.length), AGAIN);
});

test('a Release or a signature from the future blames the clock, not the keyring', () => {
  for (const said of [
    `E: Release file for ${URL} is not valid yet (invalid for another 2h 1min 0s).`,
    "Verifying signature: Not live until 2031-03-01T00:00:00Z\nE: The repository 'x' is not signed.",
  ]) {
    assert.equal(explain(said)?.code, 'mirror.not-yet-valid');
    assert.match(explain(said)?.fix ?? '', /timedatectl/);
  }
});

test('an expired key and an unknown one get different errors, and other failures are left alone', () => {
  for (const said of [
    'EXPKEYSIG 1234 Archive',
    'The primary key is not live because: Expired on 2030-01-01',
  ]) {
    assert.match(explain(`${said}\nE: not signed.`)?.message ?? '', /key .* has expired/);
  }
  assert.match(explain('NO_PUBKEY 1234')?.message ?? '', /not trusted/);
  assert.equal(explain('E: something else'), undefined);
});

test('the advice fits the archive that failed', () => {
  assert.ok(wayPast(apt, URL, [...WORDS.slice(0, 3), '--mirror=http://x']).endsWith(AGAIN));
  const security = 'http://m.example/debian-security/dists/trixie-security/InRelease';
  assert.match(wayPast(apt, security, WORDS), /base\.security_mirror/);
  assert.match(wayPast(apt, 'http://deb.debian.org/debian/dists/trixie/InRelease', WORDS), /base\.snapshot/);
});
