import assert from 'node:assert/strict';
import { mkdtempSync, promises, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { OperatorError } from '../errors.ts';
import { makeFolder, withNewFile } from './files.ts';

test('a full disk is reported as such', { skip: process.platform !== 'linux' }, async () => {
  await assert.rejects(
    withNewFile('/dev/full', 'w', (handle) => handle.writeFile('x')),
    { code: 'disk.full', exit: 'storage' },
  );
});

test('a failing writer keeps its own error, and an existing file is kept', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'files-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'x');
  const own = new OperatorError({ code: 'interrupted', message: 'stopped' });
  await assert.rejects(
    withNewFile(file, 'wx', async (handle) => {
      await handle.writeFile('first');
      throw own;
    }),
    (error) => error === own,
  );
  await assert.rejects(
    withNewFile(file, 'wx', (handle) => handle.writeFile('second')),
    { code: 'file.unwritable', message: /already/ },
  );
  assert.equal(readFileSync(file, 'utf8'), 'first');
});

test('a folder is made although another process makes and removes it in that moment', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'files-test.'));
  const mkdir = t.mock.method(promises, 'mkdir');
  mkdir.mock.mockImplementationOnce(() => Promise.reject(Object.assign(new Error(), { code: 'EEXIST' })));
  syncBuiltinESMExports();
  t.after(() => {
    mkdir.mock.restore();
    syncBuiltinESMExports();
    rmSync(folder, { recursive: true, force: true });
  });
  await makeFolder(path.join(folder, 'a', 'b'));
  assert.ok(statSync(path.join(folder, 'a', 'b')).isDirectory());
});

test('a link to nothing is in the way of a folder', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'files-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  symlinkSync('nothing', path.join(folder, 'link'));
  for (const place of ['link', 'link/below']) {
    await assert.rejects(makeFolder(path.join(folder, place)), /something else already exists there/);
  }
});
