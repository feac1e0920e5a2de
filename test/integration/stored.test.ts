// needs: images, cpu 0.6, memory 2 GiB, deadlines
/** Stored data opens whole: today's image starts on the state of nodes of each release (test/promises/README.md). */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { AGENT_STATE } from '../../image-layers/base/state.ts';
import { settled } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { containers } from '../cluster/slurm/cluster.ts';
import { told } from '../cluster/transcript.ts';
import { eventually, eventuallyHolds } from '../cluster/waits.ts';
import { holdings, RELEASES, STORED_CLUSTER, unpacked } from '../promises/stored.ts';

const WAIT = { deadlineMs: 180_000, everyMs: 1_000 };

for (const commit of RELEASES) {
  test(`two nodes of ${commit} are the same cluster with today's image, and have all that they had`, async (t) => {
    const { at, text } = await unpacked(t, commit);
    const had = JSON.parse(text('holdings.json'));
    const { cluster, end } = await containers({
      ...STORED_CLUSTER,
      settings: { cluster: { name: 'project' }, consensus: { expect: 2, timers: 'normal' } },
      key: text('project/cluster.key').trim(),
      // Without SLURM's own folder the queue must come from its replicated copy.
      state: (node) => [
        'tar',
        'xf',
        at(`${node}.tar`),
        '--numeric-owner',
        '--exclude=./slurm',
        '-C',
        AGENT_STATE,
      ],
      shows: at(),
    });
    t.after(end);
    await told(t, cluster, async () => {
      const seen = await settled(cluster.machines, WAIT);
      for (const machine of cluster.machines) await hasAll(machine, had);
      const [voter, learner] = ['voter', 'learner'].map(
        (place) => cluster.machines[seen.findIndex(({ consensus }) => consensus.place === place)],
      );
      if (had.queue !== undefined) await runsItsScript(voter, had.queue[0].split(' ')[0]);
      if (!existsSync(at('snapshot.db'))) return;

      await learner.must(['node-agent', 'user', 'remove', 'anna', '--yes']);
      await voter.powerCut();
      await learner.until('it has no quorum', ({ consensus }) => !consensus.quorum, WAIT.deadlineMs);
      await learner.writeFile('/root/old.db', readFileSync(at('snapshot.db')), 0o600);
      await learner.must(['node-agent', 'recover', '--from-snapshot', '/root/old.db', '--yes'], {
        timeoutMs: WAIT.deadlineMs,
      });
      // A recovery revokes the tokens.
      await hasAll(learner, { users: had.users, labels: had.labels }, false);
    });
  });
}

function hasAll(machine: Machine, had: object, withQueue = true): Promise<void> {
  const holds = async () => {
    const has = await holdings(machine, withQueue);
    assert.deepEqual(Object.fromEntries(Object.keys(had).map((key) => [key, has[key]])), had);
  };
  return eventuallyHolds(`${machine.name} has all`, holds, WAIT);
}

async function runsItsScript(machine: Machine, job: string): Promise<void> {
  await eventually(
    'the job is released',
    () => machine.must(['scontrol', 'release', job]).then(() => true),
    WAIT,
  );
  const hasEnded = async () =>
    assert.match(await machine.must(['scontrol', 'show', 'job', job]), /ExitCode=7:0/);
  await eventuallyHolds('the stored script has run', hasEnded, WAIT);
}
