import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bundleSource, withoutEnumeration } from './source.ts';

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
