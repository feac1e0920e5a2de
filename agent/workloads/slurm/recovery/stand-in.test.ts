import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { jobFolder } from './scripts.ts';
import { endAs, withStandIn } from './stand-in.ts';

const SCRIPT = Buffer.from(
  '#!/usr/bin/perl\nprint "@ARGV $ENV{q(BASH_FUNC_module%%)} ", __LINE__, " \xe4"; exit 5;\n\n',
  'latin1',
);

test("tasks that have ended exit with their codes, and the others run their user's script", (t) => {
  const { run } = makeSandbox(t).paths;
  mkdirSync(run, { recursive: true });
  const started = (task: string) => {
    const file = path.join(run, task);
    writeFileSync(file, withStandIn(withStandIn(SCRIPT, '1', 0), '2', 3), { mode: 0o500 });
    const env = { SLURM_ARRAY_TASK_ID: task, 'BASH_FUNC_module%%': '() { :; }' };
    const { status, stdout } = spawnSync(file, ['a b', 'c'], { env, encoding: 'latin1' });
    return [status, stdout];
  };
  assert.deepEqual(['1', '2', '12'].map(started), [
    [0, ''],
    [3, ''],
    [5, 'a b c () { :; } 2 \xe4'],
  ]);
});

test('a job whose output cannot be redirected is cancelled, so that its output stays', async (t) => {
  const { state } = makeSandbox(t).paths;
  mkdirSync(jobFolder(state, 7), { recursive: true });
  writeFileSync(path.join(jobFolder(state, 7), 'script'), SCRIPT);
  const job = { name: '7', job: '7', array: '7', state: 'PENDING', user: 7, isStray: false };
  const last = async (isRedirected: boolean) => {
    let sent = '';
    await endAs(job, { state: 'COMPLETED', exit: 0 }, state, async (...argv) => {
      sent = argv.join(' ');
      return isRedirected || !argv.includes('stdout=/dev/null') ? '' : undefined;
    });
    return sent;
  };
  assert.deepEqual([await last(true), await last(false)], ['scontrol release 7', 'scancel --quiet 7']);
});
