import assert from 'node:assert/strict';
import { test } from 'node:test';
import { build } from 'esbuild';
import { ROOT } from '../../bin/installation.mjs';
import { bundleSource, packageFolders, withoutEnumeration } from './source.ts';

test("the agent loads Node's modules without reading all of their exports", async () => {
  const text = Buffer.from((await bundleSource('0.0.0')).source).toString('latin1');
  assert.doesNotMatch(text, /\bimport\b[^("'`;]{0,2000}from"node:/);
  assert.match(text, /const\{[\w$,:]*\bcreateHash\b[\w$,:]*\}=process\.getBuiltinModule\("node:crypto"\);/);
});

test('the agent carries the text of its scripts', async () => {
  const text = Buffer.from((await bundleSource('0.0.0')).source).toString('latin1');
  assert.match(text, /"cluster\/mesh\/hold-address\.sh\\?":\\?"#!\/bin\/sh/);
  assert.doesNotMatch(text, /CLUSTEROS_SCRIPTS/);
});

test('builtin imports keep their names, and other imports are unchanged', () => {
  const text =
    'import{createHash,sign as sign2}from"node:crypto";import*as path from"node:path";import{x}from"./x.js";';
  assert.equal(
    withoutEnumeration(text),
    'const{createHash,sign:sign2}=process.getBuiltinModule("node:crypto");' +
      'const path=process.getBuiltinModule("node:path");import{x}from"./x.js";',
  );
});

test('version, status and members start without zod', async () => {
  const { metafile } = await build({
    ...{ absWorkingDir: ROOT, entryPoints: ['agent/main.ts'], platform: 'node', format: 'esm' },
    ...{ bundle: true, write: false, metafile: true },
  });
  const commands = ['version', 'status', 'members'].map((name) => `agent/interface/cli/${name}.ts`);
  const loaded = new Set(['agent/main.ts', ...commands]);
  for (const file of loaded) {
    for (const { path, kind, external } of metafile.inputs[file].imports)
      if (kind !== 'dynamic-import' && !external) loaded.add(path);
  }
  const packages = packageFolders([...loaded]).join();
  assert.match(packages, /commander/);
  assert.doesNotMatch(packages, /zod/);
});
