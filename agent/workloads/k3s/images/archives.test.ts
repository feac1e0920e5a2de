import assert from 'node:assert/strict';
import { test } from 'node:test';
import { archiveName, fileOf, planArchives, readArchives } from './archives.ts';

const [ONE, TWO] = ['1'.repeat(64), '2'.repeat(64)];

test('a node gets the archives that it lacks, and removes those that nobody wants any more', () => {
  const archives = { 'app.tar.zst': { sha256: ONE, bytes: 9 }, 'db.tar': { sha256: TWO, bytes: 9 } };
  const old = `cluster-${'3'.repeat(64)}.tgz`;
  const files = [fileOf('db.tar', { sha256: TWO }), old, 'k3s-airgap-images-amd64.tar.zst', `${old}.7.tmp`];
  assert.deepEqual(planArchives(archives, files), {
    missing: [{ name: 'app.tar.zst', sha256: ONE, bytes: 9 }],
    gone: [old],
  });
});

test('an archive has a name that k3s unpacks and that stays in its folder', () => {
  for (const name of ['app.tar', 'app-1.4.tar.zst', 'a.tgz']) assert.ok(archiveName.safeParse(name).success);
  for (const name of ['app.zip', '../app.tar', '.tar', 'a b.tar', 'app', `${'a'.repeat(100)}.tar`]) {
    assert.equal(archiveName.safeParse(name).success, false, name);
  }
});

test('a list of images that is written for a newer Cluster-OS is refused, not replaced', () => {
  assert.deepEqual(readArchives(undefined), {});
  assert.throws(() => readArchives('{"images":[]}'), /written by a newer Cluster-OS/);
});
