import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClockSteps } from './clock-steps.ts';

test('slurmctld must restart when the clock went back by a minute, and not when it went forward', () => {
  let bootedMs = 0;
  const steps = createClockSteps(() => bootedMs);
  bootedMs = 3_600_000;
  assert.equal(steps.fault(), undefined);
  bootedMs -= 5_000;
  assert.equal(steps.fault(), undefined);
  bootedMs = 0;
  assert.match(steps.fault() ?? '', /set back by 3600 s/);
});

test('jobs from the future are released once, except those with a later start of their own', async () => {
  const steps = createClockSteps(undefined, () => new Date(1_000_000));
  const queue = ['1|900|5000|', '2|5000|5001|', '3|5000|9000|', '4|5000|Unknown|', '5|6000|6000|', ''];
  const updates: string[] = [];
  const ask = async (...argv: string[]) => {
    if (argv[0] === 'scontrol') updates.push(argv.join(' '));
    return queue.join('\n');
  };
  await steps.releaseJobs(async () => undefined);
  await steps.releaseJobs(ask);
  await steps.releaseJobs(ask);
  assert.deepEqual(updates, ['scontrol update jobid=2,5 starttime=now']);
});
