import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { newSigner } from '../../test/signed-repository.ts';
import { readRepositories, releaseFolder, repositoryStanzas } from './repositories.ts';

const URL = 'https://apt.example.org/tools';

test('a public key is the same however it was saved, and nothing else is taken for one', async (t) => {
  const { folder, gpg } = newSigner(t);
  const read = (bytes: Buffer | string) => {
    writeFileSync(path.join(folder, 'key'), bytes);
    return readRepositories([{ url: URL, suite: 'stable', key: 'key' }], folder);
  };
  const text = gpg(['--armor', '--export']).toString('utf8');
  for (const saved of [
    text,
    gpg(['--export']),
    `\uFEFF${text.replaceAll('\n', '\r\n')}`,
    text.replaceAll('\n', '\r').replaceAll(' ', '\u00a0'),
    Buffer.from(`\uFEFF${text}`, 'utf16le'),
    `pub ed25519\n\n${text.replace('\n', '\nComment: a key\n').replaceAll(/^/gm, '  ')}`,
  ]) {
    const { repositories } = await read(saved);
    assert.deepEqual(repositories, [
      { uri: URL, suite: 'stable', components: ['main'], key: text.trimEnd() },
    ]);
  }
  const secret = ['--pinentry-mode', 'loopback', '--export-secret-keys'];
  for (const wrong of [
    '',
    '<html>404</html>',
    '\u{1F511}',
    text.slice(0, 150),
    gpg(secret),
    gpg(['--armor', ...secret]),
  ]) {
    const { repositories, mistakes } = await read(wrong);
    assert.deepEqual(repositories, []);
    assert.match(mistakes[0]?.text ?? '', /expected a public OpenPGP key/);
  }
});

test('a flat repository has no components, and its Release file lies in the folder that it names', () => {
  assert.deepEqual(
    ['/', './', 'x86_64/', 'stable'].map((suite) => releaseFolder({ uri: URL, suite })),
    [URL, URL, `${URL}/x86_64`, `${URL}/dists/stable`],
  );
  assert.deepEqual(repositoryStanzas([{ uri: URL, suite: '/', components: [], key: 'a\n\nb' }]), [
    `Types: deb\nURIs: ${URL}\nSuites: /\nSigned-By:\n a\n .\n b\n`,
  ]);
});
