import assert from 'node:assert/strict';
import { globSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { packageFiles } from '../bin/build-id.mjs';
import { defineLayer } from './folder.ts';
import { ALL_LAYERS } from './layers.ts';
import { LIVE_FILES } from './live/layer.ts';

const ROOT = path.join(import.meta.dirname, '..');
const TRIAL = { name: 'trial', summary: 'a trial', packages: {} };

function folderWith(t: TestContext, files: Record<string, [mode: number, text: string]>): URL {
  const folder = mkdtempSync(path.join(tmpdir(), 'clusteros-layer-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const [name, [mode, text]] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text, { mode });
  }
  return pathToFileURL(folder);
}

test('a layer has the files of its folder, with modes that ignore those on disk', (t) => {
  const folder = folderWith(t, {
    'usr/bin/run': [0o600, '#!/bin/sh\n'],
    'usr/bin/run~': [0o600, 'a backup\n'],
    'etc/.hidden': [0o755, ''],
    'etc/secret': [0o644, 'text\n'],
  });
  assert.deepEqual(defineLayer(folder, { ...TRIAL, modes: { '/etc/secret': 0o400 } }).files, [
    { path: '/etc/.hidden', mode: 0o644, text: '' },
    { path: '/etc/secret', mode: 0o400, text: 'text\n' },
    { path: '/usr/bin/run', mode: 0o755, text: '#!/bin/sh\n' },
  ]);
});

test('a mode for a missing file is an error when the files are first used', (t) => {
  const layer = defineLayer(folderWith(t, {}), { ...TRIAL, modes: { '/etc/gone': 0o400 } });
  assert.throws(() => layer.files, /\/etc\/gone/);
});

/** npm leaves these out of a package, or renames them: "files" in npm's package.json(5). */
const NPM_DROPS =
  /\/(\.git(ignore)?|\.npm(ignore|rc)|\.svn|\.hg|CVS|node_modules|\._[^/]*|npm-debug\.log)(\/|$)/;

test('every file of a layer folder is text, and reaches the image and the npm package', () => {
  const packed = new Set(packageFiles());
  const layers = [...ALL_LAYERS, { name: 'live', files: LIVE_FILES }];
  const folders = globSync('*/', { cwd: import.meta.dirname }).filter((name) => !name.endsWith('.ts'));
  assert.deepEqual(folders.sort(), layers.map(({ name }) => name.replaceAll('_', '-')).sort());
  for (const entry of readdirSync(import.meta.dirname, { recursive: true, withFileTypes: true })) {
    const file = path.relative(ROOT, path.join(entry.parentPath, entry.name));
    const [, folder, place] = /^image-layers\/([^/]+)\/files(\/.*)$/.exec(file) ?? [];
    if (place === undefined || entry.isDirectory()) continue;
    assert.ok(entry.isFile(), `${file}: list a link under links in layer.ts`);
    assert.ok(packed.has(file) && !NPM_DROPS.test(file), `npm pack omits ${file}`);
    const { files } = layers.find(({ name }) => name.replaceAll('_', '-') === folder);
    const shipped = files.find((it) => it.path === place) ?? assert.fail(`no layer ships ${file}`);
    assert.deepEqual(Buffer.from(shipped.text), readFileSync(path.join(ROOT, file)), file);
  }
});
