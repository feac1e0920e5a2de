import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { k3s } from './layer.ts';

const textOf = (end: string) => k3s.files.find((file) => file.path.endsWith(end))?.text ?? '';

test('jobs and services go before pods, for processors and for memory', () => {
  assert.match(textOf('/system.slice.d/50-clusteros-before-pods.conf'), /^\[Slice\]\nCPUWeight=10000$/m);
  const { kind, evictionHard } = parse(textOf('/kubelet.conf'));
  assert.deepEqual([kind, evictionHard], ['KubeletConfiguration', { 'memory.available': '5%' }]);
  assert.match(textOf('/k3s/start'), /^cp \/usr\/lib\/clusteros\/k3s\/kubelet\.conf /m);
});
