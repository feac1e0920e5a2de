/** Holds the index of test/upstream/ to its scripts and to the source tree. */
import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';

const ROOT = path.join(import.meta.dirname, '..');
const FOLDER = path.join(ROOT, 'test/upstream');
const index = readFileSync(path.join(FOLDER, 'README.md'), 'utf8');

function matches(text: string, pattern: RegExp): string[] {
  return [...text.matchAll(pattern)].map(([, found = '']) => found);
}

test('the index of upstream behaviour lists every script, and no other', () => {
  assert.deepEqual(matches(index, /`([\w-]+\.sh)`/g).sort(), globSync('*.sh', { cwd: FOLDER }).sort());
});

test('every row of the index names code that exists', () => {
  const rows = index.split('\n').filter((line) => line.startsWith('| `'));
  assert.notEqual(rows.length, 0);
  for (const row of rows) {
    const files = matches(row, /`([\w.-]+\/[\w./@-]+)`/g);
    assert.notEqual(files.length, 0, `no code is named: ${row}`);
    for (const file of files) assert.ok(existsSync(path.join(ROOT, file)), `${file} does not exist`);
  }
});
