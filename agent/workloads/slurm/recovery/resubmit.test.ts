import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { environmentFile } from '../testing/environment-file.ts';
import { submitAgain, submittedAgain } from './resubmit.ts';

test('a job that a recovery submitted again without a record is not submitted twice', async (t) => {
  const state = mkdtempSync(path.join(tmpdir(), 'slurm-state.'));
  t.after(() => rmSync(state, { recursive: true }));
  const write = (parent: string, job: number, user: number, comment = '') => {
    const folder = path.join(state, parent, `hash.${job % 10}`, `job.${job}`);
    mkdirSync(folder, { recursive: true });
    const said = `CLUSTEROS_SUBMISSION=user_id=${user}&group_id=${user}&comment=${encodeURIComponent(comment)}`;
    writeFileSync(path.join(folder, 'environment'), environmentFile(said));
  };
  for (const job of [7, 8, 9]) write('aside', job, 20001);
  write('', 10007, 20001, 'nightly; was job 7');
  write('aside', 10008, 20002, 'was job 8');
  const lost = [7, 8, 9].map((job) => ({ job: `${job}`, folder: '', endedTasks: new Set<number>() }));
  assert.deepEqual([...(await submittedAgain(state, lost))], ['7']);
  assert.deepEqual([...(await submittedAgain(state, []))], []);
});

test('a job whose record lacks an id is listed as lost, and is not submitted as root', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'slurm-job.'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(path.join(folder, 'script'), '#!/bin/sh\nid\n\0');
  for (const ids of ['', 'group_id=7', 'user_id=7', 'user_id=&group_id=7', 'user_id=root&group_id=root']) {
    writeFileSync(path.join(folder, 'environment'), environmentFile(`CLUSTEROS_SUBMISSION=name=x&${ids}`));
    const script = { job: '7', folder, endedTasks: new Set<number>() };
    const { at: _at, ...lost } = (await submitAgain(script, new Map(), '127.0.0.1', t.signal)) ?? {};
    assert.deepEqual(lost, { was: '7', name: 'x', reason: 'its user was not saved: submit it again' }, ids);
  }
});
