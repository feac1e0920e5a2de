import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresOf, SHUTS_DOWN, stateOf } from './node-state.ts';
import { followNode } from './node-updates.ts';

async function isResumed(reason: string, isDraining: boolean): Promise<boolean> {
  const said: string[] = [];
  const state = stateOf(`NodeName=n1 State=IDLE+DRAIN Reason=${reason} [root@2026-12-24T10:00:00]`);
  const node = { name: 'n1', state, isNew: true, features: '', context: { isDraining: () => isDraining } };
  await followNode(async (...argv) => void said.push(...argv), node);
  return said.includes('state=resume');
}

test("a node resumes after its shutdown, but not during it, nor after an operator's drain", async () => {
  assert.equal(await isResumed(SHUTS_DOWN, false), true);
  assert.equal(await isResumed(`${SHUTS_DOWN} : Not responding`, false), true);
  assert.equal(await isResumed(SHUTS_DOWN, true), false);
  assert.equal(await isResumed('new disk', false), false);
});

test('a node that refused a job number of a former controller resumes', async () => {
  assert.equal(await isResumed('Duplicate jobid', false), true);
  assert.equal(await isResumed('Duplicate jobid, ask the admin', false), false);
});

test('the model of the processor is a feature that a constraint can name', () => {
  const of = (model: string) => featuresOf({ me: 'a', view: { get: () => undefined } }, { model });
  assert.equal(of('Intel(R) Xeon(R) CPU E5-2680 v4 @ 2.40GHz'), 'clusteros,cpu=intel-xeon-e5-2680-v4');
  assert.equal(of('AMD EPYC 7763 64-Core Processor'), 'clusteros,cpu=amd-epyc-7763');
});

test('a node that has just registered makes the controller save it, and later changes nothing', async () => {
  const updates = async (isNew) => {
    const said = [];
    const state = { ...stateOf('NodeName=n1 State=IDLE'), features: 'clusteros' };
    const node = { name: 'n1', state, isNew, features: 'clusteros', context: { isDraining: () => false } };
    await followNode(async (...argv) => void said.push(argv.at(-1)), node);
    return said;
  };
  assert.deepEqual([await updates(true), await updates(false)], [['activefeatures=clusteros'], []]);
});
