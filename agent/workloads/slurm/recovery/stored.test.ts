/** Records in the role's state, as released agents write them. Never change these texts: add the next form. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { stateFolder } from '../programs.ts';
import { gapLacking, readGaps } from './gaps.ts';
import { readLost } from './record.ts';
import { putScriptsAside } from './scripts.ts';

const GAPS =
  '[{"from":7,"to":10007,"takenAt":"2026-12-18T15:00:00.000Z","at":"2026-12-18T15:00:09.000Z","restored":[{"job":"8","user":20001}]}]';
const LOST = '[{"was":"8","at":"2026-12-18T15:00:08.000Z","name":"nap","now":"8","user":20001}]';
const CRASH = '{"takenAt":"2026-12-18T15:00:00.000Z","from":7,"lastJob":8}';

test('the records of an earlier recovery are read whole', async (t) => {
  const { paths, put } = makeSandbox(t);
  put('state/slurm/gaps.json', GAPS);
  put('state/slurm/lost.json', LOST);
  put('state/slurm/aside/crash.json', CRASH);
  const state = stateFolder({ paths });
  const gaps = await readGaps(state);
  assert.deepEqual(gaps, JSON.parse(GAPS));
  assert.deepEqual(
    ['7', '8'].map((job) => gapLacking(gaps, { job, user: 20_001 })?.from),
    [7, undefined],
  );
  assert.deepEqual(await readLost(state), JSON.parse(LOST));
  assert.deepEqual(await putScriptsAside(state, { takenAt: '', from: 9 }), JSON.parse(CRASH));
});
