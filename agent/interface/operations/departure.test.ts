import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import { createLog } from '../../base/log.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createDeparture } from './departure.ts';

test('a node that cannot leave for lack of a quorum restarts its workloads', async (t) => {
  const done: string[] = [];
  let quorum = false;
  const departure = await createDeparture({
    state: path.dirname(makeSandbox(t).put('state/identity', '')),
    log: createLog({ write: () => {} }),
    retire: async () => void done.push('retire'),
    resignRoles: async () => void done.push('resign'),
    workloads: { stopAll: async () => void done.push('stop'), resume: () => void done.push('resume') },
    leaveConsensus: async () => {
      done.push('consensus');
      if (!quorum) throw new Error('no quorum');
    },
    leaveGossip: async () => void done.push('gossip'),
  });
  await assert.rejects(departure.leave(), /no quorum/);
  assert.deepEqual(done.splice(0), ['retire', 'resign', 'stop', 'consensus', 'resume']);
  assert.equal(departure.reason(), undefined);
  quorum = true;
  await departure.leave();
  assert.deepEqual(done, ['retire', 'resign', 'stop', 'consensus', 'gossip']);
});
