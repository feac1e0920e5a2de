import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { IDS } from '../../testing/snapshot.ts';
import { createEvacuation } from './leaving.ts';

test('a node that leaves waits for the pods that a budget holds, and names them', async () => {
  const value = JSON.stringify({
    cluster: '0'.repeat(16),
    servers: { [IDS[0]]: '1'.repeat(16) },
    begun: true,
  });
  const evacuation = createEvacuation();
  const left = [['default/web'], []];
  const said: string[][] = [];
  const context = {
    view: { get: () => ({ kept: { 'k3s-server': { value, revision: '1' } } }) },
    async ask() {
      said.push((await evacuation.tend(context)).map(({ code, evidence }) => `${code} ${evidence}`));
      return [{ pods: left.shift() }];
    },
  } as unknown as NodeContext;
  await evacuation.leave(context, new AbortController().signal);
  assert.deepEqual(said, [[], ['k3s.draining default/web']]);
  assert.deepEqual(await evacuation.tend(context), []);
});
