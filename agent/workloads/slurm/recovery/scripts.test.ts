import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { forgetCrash, forgetScripts, isLeftToRecover, putScriptsAside, scriptsAside } from './scripts.ts';

const FIRST = { takenAt: '2026-12-18T15:00:00Z', lastJob: 8, from: 7 };
const SECOND = { takenAt: '2026-12-18T15:00:30Z', lastJob: 10_009, from: 9 };

test('scripts outlive a second crash during the recovery from the first one', async (t) => {
  const state = mkdtempSync(path.join(tmpdir(), 'slurm-state.'));
  t.after(() => rmSync(state, { recursive: true }));
  const folder = (job: number) => path.join(state, `hash.${job % 10}`, `job.${job}`);
  const write = (job: number, text: string) => {
    mkdirSync(folder(job), { recursive: true });
    writeFileSync(path.join(folder(job), 'script'), text);
  };
  const jobs = async () => (await scriptsAside(state)).map(({ job }) => job);
  // The saved queue has this one.
  write(6, 'six');
  write(7, 'seven');
  write(8, 'eight');
  assert.equal(await isLeftToRecover(state), false);
  assert.deepEqual(await putScriptsAside(state, FIRST), FIRST);
  // slurmctld does not know it, and removes its script; then it is submitted again, and the controller crashes.
  rmSync(folder(7), { recursive: true });
  write(9, 'nine');
  // What ended before the first crash is news to the queue until it is right.
  assert.deepEqual(await putScriptsAside(state, SECOND), FIRST);
  assert.deepEqual(await jobs(), ['7', '8', '9']);
  const [seven] = await scriptsAside(state);
  assert.equal(readFileSync(path.join(seven?.folder ?? '', 'script'), 'utf8'), 'seven');
  await forgetScripts(state, { takenAt: FIRST.takenAt });
  assert.deepEqual(await jobs(), []);
  assert.equal(await isLeftToRecover(state), true);
  assert.deepEqual(await putScriptsAside(state, SECOND), { ...SECOND, takenAt: FIRST.takenAt });
  await forgetCrash(state);
  assert.equal(await isLeftToRecover(state), false);
});
