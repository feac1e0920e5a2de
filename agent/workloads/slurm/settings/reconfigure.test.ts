import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refusalIn } from './reconfigure.ts';

/** slurmctld 24.11.5. */
const REFUSED = `slurmctld: Attempting to reconfigure
slurmctld: error: Job accounting information gathered, but not stored
slurmctld: slurmctld version 24.11.5 started on cluster lab(3325)
slurmctld: error: cannot find sched plugin for sched/foo
slurmctld: fatal: Failed to initialize the various schedulers
slurmctld: Resuming operation, reconfigure failed.
slurmctld: error: _refresh_assoc_mgr_qos_list: no new list given back keeping cached one.
`;

test('the reason of a refusal is the last message of slurmctld', () => {
  const reason = 'cannot find sched plugin for sched/foo; Failed to initialize the various schedulers';
  assert.equal(refusalIn(REFUSED), reason);
});

test('an older refusal is not the reason of a later failure', () => {
  assert.equal(refusalIn(`${REFUSED}slurmctld: Attempting to reconfigure\n`), undefined);
});

test('the reason is found in the log of SLURM 25.05, whose lines start with the time or nothing', () => {
  for (const start of ['[2026-04-23T10:15:00.123] ', ''])
    assert.equal(refusalIn(REFUSED.replaceAll('slurmctld: ', start)), refusalIn(REFUSED));
});
