import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, test } from 'node:test';
import type { OperatorError } from '../build/errors.ts';
import { files } from '../build/host.ts';
import { readClusterKey, readJoinToken, readPublicKeys } from './secrets.ts';

const folder = await files.makeWorkFolder(tmpdir(), 'coskeys');
after(() => files.remove(folder));
const file = path.join(folder, 'cluster.key');
const key = Buffer.alloc(32, 7).toString('base64');

test('a private cluster key is read', async () => {
  await files.writeAtomic(file, ` ${key}\r\n`, 0o600);
  assert.equal(await readClusterKey(file), key);
});

test('a cluster key that others can read is refused, with a fix', async () => {
  for (const mode of [0o640, 0o604, 0o660, 0o644]) {
    await files.writeAtomic(file, key, mode);
    await assert.rejects(readClusterKey(file), { code: 'key.mode', fix: `run: chmod 600 ${file}` });
  }
});

test('an invalid cluster key is refused and not repeated', async () => {
  const wrong = [
    Buffer.alloc(31, 7).toString('base64'),
    'f'.repeat(64),
    '',
    'not a key!',
    Buffer.alloc(32).toString('base64'),
  ];
  for (const text of wrong) {
    await files.writeAtomic(file, text, 0o600);
    await assert.rejects(readClusterKey(file), (error: Error & { code?: string }) => {
      assert.equal(error.code, 'key.invalid');
      assert.ok(text === '' || !error.message.includes(text), error.message);
      return true;
    });
  }
});

test('a missing key, or a folder in its place, gives an error with a fix', async () => {
  await assert.rejects(readClusterKey(path.join(folder, 'none')), { code: 'key.missing' });
  await assert.rejects(readClusterKey(folder), { code: 'key.missing' });
});

test('a URL, a folder or a key instead of a key file gives an error with a fix', async () => {
  const itself = `ssh-ed25519 ${Buffer.concat([Buffer.from('0000000b', 'hex'), Buffer.from('ssh-ed25519'), Buffer.from('00000020', 'hex'), Buffer.alloc(32, 7)]).toString('base64')} me`;
  for (const [given, fix] of [
    ['https://example.org/me.keys', /curl .* https:\/\/example.org\/me.keys$/],
    [folder, /pass a .pub file/],
    [path.join(folder, 'none.pub'), /pass a .pub file/],
    [itself, /pass a .pub file/],
  ] as const)
    await assert.rejects(readPublicKeys(given), (error: OperatorError) => {
      assert.equal(error.code, 'ssh-key.missing');
      assert.match(error.fix ?? '', fix);
      return !error.message.includes('AAAA');
    });
});

test('invalid SSH key files are mistakes that do not show their content', async () => {
  const other = path.join(folder, 'other');
  for (const text of [
    '# nothing\n',
    `${'x'.repeat(100)}\n`.repeat(20_000),
    `${key}\n`,
    '12345678.secret\n',
  ]) {
    await files.writeAtomic(other, text);
    const { keys, mistakes } = await readPublicKeys(other);
    assert.deepEqual([keys.length, mistakes.length], [0, 1]);
    assert.doesNotMatch(mistakes[0]?.text ?? '', /secret|xxx|Bwc/);
  }
});

test('a cluster key and a token can be read in any encoding of an editor', async () => {
  const token = `${'A'.repeat(8)}.${'b'.repeat(24)}`;
  for (const text of [`\ufeff${key}\r\n`, `\ufeff${token}\r\nIt lets one machine in.\r\n`]) {
    for (const bytes of [
      Buffer.from(text),
      Buffer.from(text, 'utf16le'),
      Buffer.from(text, 'utf16le').swap16(),
    ]) {
      await files.writeAtomic(file, bytes, 0o600);
      const read = text.includes(key) ? await readClusterKey(file) : await readJoinToken(file);
      assert.equal(read, text.includes(key) ? key : token);
    }
  }
});
