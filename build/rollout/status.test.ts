import assert from 'node:assert/strict';
import { test } from 'node:test';
import { statusIn } from './status.ts';

test('a status that aged while a busy machine printed it counts, and an old one does not', () => {
  const written = JSON.stringify({ atMs: 60_000, status: { state: 'ready' } });
  const at = (uptime: number) => statusIn({ exitCode: 0, stdout: `${written}\n${uptime} 1\n`, stderr: '' });
  assert.equal(at(75).state, 'ready');
  assert.throws(() => at(200), { code: 'node.silent' });
});
