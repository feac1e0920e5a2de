import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LabelChanges } from '../../base/config/labels.ts';
import { followLabels, labelChanges } from './labels.ts';

test('labels of Cluster-OS are set, changed and removed; those of others stay', () => {
  const found = {
    'kubernetes.io/hostname': 'n1',
    'clusteros.io/id': 'a',
    'clusteros.io/disk': 'hdd',
    'clusteros.io/gone': '',
    'clusteros.io/rack': '7',
  };
  assert.deepEqual(labelChanges(found, { disk: 'ssd', gpu: '', rack: '7' }), {
    'clusteros.io/disk': 'ssd',
    'clusteros.io/gone': null,
    'clusteros.io/gpu': '',
  });
  assert.deepEqual(labelChanges(found, { disk: 'hdd', gone: '', rack: '7' }), {});
});

test('a label named id or leaving does not replace the one by which the node is known', () => {
  const found = { 'clusteros.io/id': 'a', 'clusteros.io/leaving': 'yes' };
  assert.deepEqual(labelChanges(found, { id: 'b', leaving: 'no' }), {});
  assert.deepEqual(labelChanges({}, { id: 'b', leaving: 'no' }), {});
});

test('only nodes whose labels differ from the registry are written, by their node id', async () => {
  const written: [string, LabelChanges][] = [];
  const kube = { label: async (name: string, changes: LabelChanges) => void written.push([name, changes]) };
  const node = (name: string, id: string | undefined, labels = {}) => ({
    ...{ name, id, labels, isReady: true, isCordoned: false, isLeaving: false },
  });
  const card = { signed: {} as never, registeredAt: '' };
  await followLabels(
    kube,
    [
      node('n1', 'a', { 'clusteros.io/disk': 'ssd' }),
      node('n2', 'b', { 'clusteros.io/disk': 'ssd' }),
      node('n3', 'stranger', { 'clusteros.io/disk': 'ssd' }),
      node('n4', undefined),
    ],
    {
      nodes: [
        { ...card, id: 'a', labels: { disk: 'ssd' } },
        { ...card, id: 'b', labels: { disk: 'ssd' } },
      ] as never,
      labels: { b: { disk: null, gpu: 'a100' } },
    },
  );
  assert.deepEqual(written, [['n2', { 'clusteros.io/disk': null, 'clusteros.io/gpu': 'a100' }]]);
});
