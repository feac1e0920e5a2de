import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createKeyNews } from '../../runtime/contract/key-change.ts';
import type { RoleContext } from '../../runtime/contract/workload.ts';
import { createKeyPause } from './key-pause.ts';

const key = Buffer.alloc(32);

test('slurmctld stops before any node has another key, and starts when all have it', async () => {
  const pause = createKeyPause();
  const done: string[] = [];
  const restart: RoleContext['restart'] = async (meanwhile) => {
    done.push('stop');
    await meanwhile();
    done.push('start');
  };
  const tell = (phase: 'distribute' | 'use' | 'trust') => {
    pause.hear({ everywhere: true, phase, key });
    return pause.hear({ everywhere: false, phase, key });
  };
  const end = new AbortController();
  assert.equal(tell('distribute'), true, 'a node without slurmctld keeps nobody waiting');
  pause.begin(end.signal);
  assert.equal(tell('distribute'), false);
  const resting = pause.during(async () => {}, { restart } as RoleContext, end.signal);
  while (!pause.isOn()) await new Promise(setImmediate);
  assert.equal(tell('distribute'), true);
  tell('use');
  assert.deepEqual(done, ['stop']);
  tell('trust');
  await resting;
  assert.deepEqual(done, ['stop', 'start']);
  assert.equal(pause.isOn(), false);
  end.abort();
});

test('a workload that never becomes ready does not block a key change', () => {
  let nowMs = 0;
  const news = createKeyNews([{ keyChanges: () => false }, {}], () => nowMs);
  const ask = () => news({ everywhere: false, phase: 'use', key });
  assert.equal(ask(), false);
  nowMs = 44_000;
  assert.equal(ask(), false);
  nowMs = 46_000;
  assert.equal(ask(), true);
});
