/** What the layers assume of programs that differ between the bases. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_LAYERS } from './layers.ts';

const SCRIPT_LINES = ALL_LAYERS.flatMap(({ files }) => files)
  .filter(({ text }) => text.startsWith('#!'))
  .flatMap(({ text }) => text.split('\n'))
  .filter((line) => !/^\s*#/.test(line));

// uutils flushes every file system for `sync FILE`, and waits for an NFS server that is away.
test('a script that flushes a file says -d, and -f for a folder', () => {
  assert.deepEqual(
    SCRIPT_LINES.filter((line) => /(^|[\s;&|])sync +["$./]/.test(line)),
    [],
  );
});

test('a script that writes to a console survives a machine without it', () => {
  const writes = SCRIPT_LINES.filter((line) => />\s*\/dev\/(console|tty)/.test(line));
  assert.ok(writes.length > 0);
  for (const line of writes) assert.match(line, /\|\| true$/);
});
