import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differences } from './differences.ts';

test("settings that differ from the backup's are named, except those of one machine", () => {
  const before = { name: 'a', backup: { to: '/mnt', keep: 2 } };
  assert.deepEqual(differences(before, { name: 'b', backup: { to: '', keep: 2 } }), ['backup.to']);
});
