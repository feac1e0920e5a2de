import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Detail } from '../progress.ts';
import { inOneRow } from './one-row.ts';

test('many machines share one row, which says how many are done and who is at work', async () => {
  const said: Detail[] = [];
  let outcome: string | undefined;
  await inOneRow(
    {
      async step(title, work, outcomeOf) {
        said.push(title);
        const result = await work((detail) => said.push(detail));
        outcome = outcomeOf?.(result);
        return result;
      },
    },
    3,
    async (progress) => {
      await Promise.all(['n1', 'n2'].map((name) => progress.step(name, async () => undefined)));
      await assert.rejects(progress.step('n3', async () => Promise.reject(new Error('no'))));
    },
  );
  assert.deepEqual(said, [
    '3 machines',
    '0 done; in progress: n1',
    '0 done; in progress: n[1-2]',
    '1 done; in progress: n2',
    '2 done',
    '2 done; in progress: n3',
    '2 done, 1 failed',
  ]);
  assert.equal(outcome, '2 done, 1 failed');
});
