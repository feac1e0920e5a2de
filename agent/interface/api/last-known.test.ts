import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { makeSandbox } from '../../testing/sandbox.ts';
import { writeLastKnown } from './last-known.ts';

test('an unchanged status is renewed in place, unless somebody has removed it', async (t) => {
  const { paths } = makeSandbox(t);
  mkdirSync(paths.run, { recursive: true });
  const read = () => JSON.parse(readFileSync(paths.lastStatus, 'utf8'));
  const renew = await writeLastKnown(paths, { state: 'ready', name: 'alpha', conditions: [] }, 15_000);
  const before = read();
  await delay(50);
  assert.equal(renew(), true);
  assert.ok(read().atMs > before.atMs);
  assert.deepEqual({ ...read(), atMs: 0 }, { ...before, atMs: 0 });
  rmSync(paths.lastStatus);
  assert.equal(renew(), false);
});
