import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { OperatorError } from '../../errors.ts';
import { createTrial } from './trial.ts';

/** Three nodes at once. @param code with which the update of the first one fails */
async function rollOut(code?: string, notReady?: string) {
  const trial = createTrial();
  const steps: string[] = [];
  const update = (node: string) => async () => {
    steps.push(`+${node}`);
    await setImmediate();
    steps.push(`-${node}`);
    if (node === 'a' && code !== undefined) throw new OperatorError({ code, message: 'it failed' });
  };
  const ends = await Promise.allSettled(
    ['a', 'b', 'c'].map((name) => trial({ name, isReady: name !== notReady }, update(name))),
  );
  return [steps.join(' '), ...ends.map((end) => (end.status === 'rejected' ? end.reason.code : 'updated'))];
}

test('one node gets a new agent alone, and then all others at once', async () => {
  assert.deepEqual(await rollOut(), ['+a -a +b +c -b -c', 'updated', 'updated', 'updated']);
});

test('an agent with which the first node is not ready reaches no other', async () => {
  assert.deepEqual(await rollOut('node.not-ready', 'c'), [
    '+a -a',
    'node.not-ready',
    'agent.withheld',
    'agent.withheld',
  ]);
});

test('a first node that keeps its old agent passes the trial on', async () => {
  assert.deepEqual(await rollOut('agent.failed'), [
    '+a -a +b -b +c -c',
    'agent.failed',
    'updated',
    'updated',
  ]);
});

test('a node that was not ready is no trial', async () => {
  assert.match((await rollOut(undefined, 'a'))[0], /-b \+c/);
});

test('an agent that locks SSH out reaches no other node', async () => {
  assert.equal((await rollOut('ssh.unreachable'))[0], '+a -a');
});
