// needs: images, cpu 1, memory 2 GiB
/** Machines that are switched on together, and whose network comes later: each finds itself alone at first. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settled } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { containers } from '../cluster/slurm/cluster.ts';
import { told } from '../cluster/transcript.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const SOON = { deadlineMs: 180_000, everyMs: 500 };

test('two machines with a queue each become one cluster, and the queue with a job stays', {
  skip: depth('a cable that is plugged in late', 3),
}, async (t) => {
  const { cluster, end } = await containers({
    ...{ name: 'coslate', subnet: '10.97.0.0/16', settings: {}, machines: 0 },
  });
  t.after(end);
  await told(t, cluster, async () => {
    // They know no address of each other: that would be waited for.
    const alone = { environment: { NODE_JOIN: '' } };
    const first = await cluster.add(alone);
    await cluster.cutLink(first);
    const second = await cluster.add(alone);
    await Promise.all([idle(first, 1), idle(second, 1)]);
    // Of two empty clusters, that of the higher id would give way.
    const [one, other] = [await first.agentStatus(), await second.agentStatus()];
    const [used, empty] = (one.id ?? '') > (other.id ?? '') ? [first, second] : [second, first];
    await used.must(['sbatch', '--hold', '--job-name=kept', '--wrap=true']);

    await cluster.restoreLink(first);
    await settled([first, second], SOON);
    await idle(empty, 2);
    await empty.must(['node-agent', 'role', 'move', 'slurm-controller', empty.name], { timeoutMs: 120_000 });
    const queue = () => empty.must(['squeue', '--noheader', '--format=%j']);
    assert.equal(await eventually('the next controller answers', queue, SOON), 'kept\n');
    await empty.must(['srun', '--nodes=2', 'true'], { timeoutMs: 120_000 });
  });
});

function idle(machine: Machine, nodes: number): Promise<unknown> {
  return eventually(
    `${machine.name} sees ${nodes} idle in SLURM`,
    async () => (await machine.must(['sinfo', '--noheader', '--format=%D %T'])).trim() === `${nodes} idle`,
    SOON,
  );
}
