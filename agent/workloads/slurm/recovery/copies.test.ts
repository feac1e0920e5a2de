import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { environmentFile } from '../testing/environment-file.ts';
import { copiesOf, readCopy, submittedAgain } from './copies.ts';
import { jobFolder, scriptsIn } from './scripts.ts';

const IDS = 'user_id=7&group_id=7';

function stateOf(t: TestContext) {
  const { state } = makeSandbox(t).paths;
  const write = (job: number, said: string, script = '#!/bin/sh\nid\n\0') => {
    const folder = jobFolder(state, job);
    mkdirSync(folder, { recursive: true });
    writeFileSync(path.join(folder, 'environment'), environmentFile(`CLUSTEROS_SUBMISSION=${said}`));
    writeFileSync(path.join(folder, 'script'), script);
    return folder;
  };
  return { state, write };
}

test('the comment of a job tells that it stands for a lost one of the same user', async (t) => {
  const { state, write } = stateOf(t);
  write(10007, `${IDS}&name=a&comment=nightly%3B%20was%20job%207`);
  write(10008, `${IDS}&comment=it%20was%20job%208`);
  assert.deepEqual(await submittedAgain(state, 7), [{ was: '7', now: '10007', user: 7, name: 'a' }]);
});

test('a job whose record lacks an id is listed as lost, and is not submitted as root', async (t) => {
  const { write } = stateOf(t);
  for (const ids of ['', 'group_id=7', 'user_id=7', 'user_id=&group_id=7', 'user_id=root&group_id=root'])
    assert.equal(await readCopy([write(7, `name=x&${ids}`)]), 'its user was not saved: submit it again', ids);
});

test('the parts of a heterogeneous job are one job, and half a script is none', async (t) => {
  const { state, write } = stateOf(t);
  const parts = [1, 2].map((tasks, at) => write(9 + at, `${IDS}&num_tasks=${tasks}&het_job_offset=${at}`));
  write(11, IDS, '#!/bin/sh\nrm -r /tmp/');
  const { copies, damaged } = await copiesOf(await scriptsIn(state), t.signal);
  assert.deepEqual([copies.map(({ job }) => job), damaged.map(({ was }) => was)], [['9'], ['11']]);
  const copy = await readCopy(parts);
  assert.deepEqual(typeof copy === 'string' ? copy : copy.parts, [['--ntasks=1'], ['--ntasks=2']]);
});

test("the first part of a heterogeneous job does not get the memory or the output file of another part's lines", async (t) => {
  const { write } = stateOf(t);
  const partsWith = async (first) => {
    const said = [first, 'min_mem_per_node=50&num_tasks=2&std_out=b'];
    return (await readCopy(said.map((it, at) => write(9 + at, `${IDS}&${it}&het_job_offset=${at}`)))).parts;
  };
  assert.deepEqual(await partsWith('num_tasks=1'), [['--ntasks=1'], ['--ntasks=2']]);
  assert.deepEqual(await partsWith('min_mem_per_node=9'), [['--mem=9M'], ['--mem=50M', '--ntasks=2']]);
  assert.deepEqual(await partsWith('std_out=a'), [['--output=a'], ['--ntasks=2', '--output=b']]);
});
