// needs: heavy
/** Programs keep working: nothing that a release offered disappears or changes its type. See README.md here. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { broken, parseSurface, renderSurface, surfaceOf } from './surface.ts';

const RETIRED = [
  // Its inputs work.
  'codes of conditions and errors: adopt.path',
  // Of the recorder of test fixtures (test/package-index), which neither program runs.
  'codes of conditions and errors: archive.list-missing',
];

const now = await surfaceOf(path.join(import.meta.dirname, '..', '..'));
const recordings = globSync('surface-*.txt', { cwd: import.meta.dirname });

test('all that a recorded release offered to programs is still there', () => {
  assert.ok(recordings.includes('surface-e3b34e43.txt'));
  for (const file of recordings) {
    const recorded = parseSurface(readFileSync(path.join(import.meta.dirname, file), 'utf8'));
    assert.ok(recorded.has('routes'), `${file} is no recording`);
    assert.deepEqual(
      broken(recorded, now).filter((line) => !RETIRED.includes(line)),
      [],
      file,
    );
  }
});

test('a removal or another type is found; an addition or a moved file is not', () => {
  const before = parseSurface('# routes\nGET /a\n\n# JSON of agent/a.ts:1\n.n always\n.n: number\n');
  const after = (from, to) => broken(before, parseSurface(renderSurface(before).replace(from, to)));
  assert.deepEqual(after('GET /a', 'GET /b'), ['routes: GET /a']);
  assert.deepEqual(after('number', 'null | number'), ['JSON of agent/a.ts:1: .n: number']);
  assert.deepEqual(after('.n always\n', ''), ['JSON of agent/a.ts:1: .n always']);
  assert.deepEqual(after('GET /a', 'GET /a\nGET /b'), []);
  assert.deepEqual(after('a.ts:1', 'other/b.ts:7'), []);
});

test('a flag or setting that becomes required is found; one that no longer is, or a new command, is not', () => {
  const surface = (...lines) => parseSurface(['# required flags and settings', ...lines].join('\n'));
  const before = surface('flash needs [--to]');
  assert.deepEqual(broken(before, surface('flash needs [--serial,--to]')), [
    'required flags and settings: flash needs [--serial,--to]',
  ]);
  assert.deepEqual(broken(before, surface('flash needs []', 'new needs [--all]')), []);
});
