import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planEvictions } from './evictions.ts';

const pod = (name: string, owner?: string, isEnding = false) => ({ name, namespace: 'lab', owner, isEnding });
const UNFINISHED = [pod('web', 'ReplicaSet'), pod('train', 'Job'), pod('bare')];
const ALL = [...UNFINISHED, pod('done', 'Job'), pod('db', 'StatefulSet', true)];

test('a shutdown moves services, waits for Jobs, and leaves bare and finished pods', () => {
  assert.deepEqual(planEvictions(ALL, UNFINISHED, true), {
    evicted: [pod('web', 'ReplicaSet')],
    awaited: ['lab/web', 'lab/train', 'lab/db'],
  });
});

test('a node that leaves evicts every pod that has not finished', () => {
  assert.deepEqual(planEvictions(ALL, UNFINISHED, false).evicted, UNFINISHED);
});
