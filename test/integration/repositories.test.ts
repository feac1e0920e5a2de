// needs: images, cpu 1.5, memory 3 GiB
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { tryRun } from '../../build/host.ts';
import { depth } from '../depth.ts';
import { cacheEnvironment, cli, lastEvent } from '../images.ts';
import { newSigner, serveRepository } from '../signed-repository.ts';

const skip = depth('a package from a repository of the definition', 2);

test("a repository's package is installed under its pinned key, and under no other", { skip }, async (t) => {
  const [signer, stranger] = [newSigner(t), newSigner(t)];
  const url = await serveRepository(t, signer, 'clusteros-test-tool');
  const cwd = signer.folder;
  const build = async (key: Buffer, suite = '/') => {
    const base = { name: 'debian-13', repositories: [{ url, suite, key: 'tool.gpg' }] };
    writeFileSync(path.join(cwd, 'tool.gpg'), key);
    writeFileSync(
      path.join(cwd, 'cluster.yaml'),
      JSON.stringify({ base, packages: ['clusteros-test-tool'] }),
    );
    const { stdout } = await tryRun(cli('image', '--json'), {
      cwd,
      env: cacheEnvironment(),
      timeoutMs: 900_000,
    });
    return lastEvent(stdout);
  };
  const built = await build(signer.gpg(['--export']));
  assert.equal(built.event, 'result', JSON.stringify(built));
  const manifest = JSON.parse(readFileSync(path.resolve(cwd, built.folder, 'manifest.json'), 'utf8'));
  assert.ok(manifest.packages.some(({ name }: { name: string }) => name === 'clusteros-test-tool'));
  assert.equal(manifest.base.suites.at(-1).suite, url);
  assert.equal((await build(stranger.gpg(['--export']))).error.code, 'repository.signature');
  assert.equal((await build(signer.gpg(['--export']), 'stable')).error.code, 'repository.no-suite');
});
