import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, test } from 'node:test';
import { clock } from '../host.ts';
import { syncAndDigestDuring } from './file-digest.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'cos-digest-'));
after(() => rmSync(folder, { recursive: true }));

/** A writer that the reader overtakes. */
async function slowly(write: typeof appendFileSync, file: string): Promise<void> {
  for (const part of ['one', 'two', 'six']) {
    await clock.pause(120);
    write(file, part);
  }
}

const digest = (text: string) => ({
  sha256: createHash('sha256').update(text).digest('hex'),
  bytes: text.length,
});

test('the digest of a growing file includes what was appended last', async () => {
  const file = path.join(folder, 'grows');
  assert.deepEqual(await syncAndDigestDuring(file, slowly(appendFileSync, file), true), digest('onetwosix'));
});

test('the digest of a file whose writer goes back is that of its last content', async () => {
  const file = path.join(folder, 'rewritten');
  assert.deepEqual(await syncAndDigestDuring(file, slowly(writeFileSync, file)), digest('six'));
});

test('a writer that fails is reported with its own error', async () => {
  const failing = Promise.reject(new Error('no space'));
  await assert.rejects(syncAndDigestDuring(path.join(folder, 'none'), failing, true), /no space/);
});
