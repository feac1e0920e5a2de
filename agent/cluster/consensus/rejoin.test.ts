import assert from 'node:assert/strict';
import { test } from 'node:test';
import { files } from '../../base/host.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { loadDurable, saveDurable } from '../genesis/durable.ts';
import { createConsensus } from './consensus.ts';
import type { LifeDeps } from './session.ts';

test('a node that left before its agent started can rejoin', async (t) => {
  const { paths } = makeSandbox(t);
  await files.makeFolder(paths.state, 0o700);
  await saveDurable(paths.state, { left: true });
  // Nothing of the rest is called: a node that has left runs no controller.
  const deps = { paths, channel: { handle: () => {} } } as unknown as LifeDeps;
  await createConsensus(deps).rejoin();
  assert.equal((await loadDurable(paths.state)).left, undefined);
});
