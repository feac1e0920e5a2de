/** Receipts whose way to the next controller is not straight. */
import assert from 'node:assert/strict';
import type { LostJob } from '../../../agent/workloads/slurm/recovery/record.ts';
import type { DockerMachine } from '../docker/machine.ts';
import { settled } from '../forming.ts';
import { holderOf } from '../leadership.ts';
import { eventuallyHolds } from '../waits.ts';
import { CRASH, POWER, stopCopying } from './faults.ts';
import { drained, readLedger, USER } from './ledger.ts';
import { assertRanInOrder, submitWorkflow } from './rounds.ts';

const ROLE = 'slurm-controller';
const SOON = { deadlineMs: 180_000, everyMs: 500 };

/** Jobs that only their node knows of, and then a power cut. None of them has begun. */
async function loseWorkflow(
  machines: readonly DockerMachine[],
  prefix: string,
  meanwhile = async (_from: DockerMachine) => {},
) {
  await settled(machines, SOON);
  const holder = await holderOf(machines, ROLE);
  const [from, other] = machines.filter((machine) => machine !== holder);
  assert.ok(from && other);
  // The jobs name this node, and in a new cluster SLURM has yet to save it.
  const saved = `until grep -qs ${holder.name} /var/lib/clusteros/slurm/node_state; do sleep 0.2; done; sleep 1`;
  await holder.must(['sh', '-c', saved], { timeoutMs: SOON.deadlineMs });
  await holder.must(['scontrol', 'update', 'partitionname=all', 'state=DOWN']);
  await meanwhile(from);
  await stopCopying(holder);
  const steps = await submitWorkflow(from, prefix, 1, [`--exclude=${holder.name}`]);
  await POWER.strike(holder, machines);
  return { holder, from, other, steps };
}

/** The next controller crashes when it has put back some of the jobs. */
export async function assertSecondCrashLosesNothing(
  machines: readonly DockerMachine[],
  prefix = 'twice',
): Promise<void> {
  const { holder, from, other, steps } = await loseWorkflow(machines, prefix);
  const number = Number(steps[1]?.job);
  const folder = `/var/lib/clusteros/slurm/hash.${number % 10}/job.${number}`;
  const gate = '/run/clusteros/slurm/gate';
  const crash = `until [ -s ${gate} ] && [ -d ${folder} ]; do [ ! -e /run/${prefix} ] || exit 1; sleep 0.02; done`;
  await Promise.any(
    [from, other].map(async (machine) => {
      await machine.must(['sh', '-c', crash], { timeoutMs: SOON.deadlineMs });
      await CRASH.strike(machine, machines);
    }),
  );
  for (const machine of [from, other]) await machine.writeFile(`/run/${prefix}`, '');
  await POWER.mend(holder);
  await drained(from);
  await assertRanInOrder(machines, steps);
  for (const { job, tag } of steps)
    assert.match(await from.must(['scontrol', 'show', 'job', job]), new RegExp(`JobName=${tag}\\b`));
}

/** The jobs get new numbers, and wait for each other under those. A receipt cannot be read by another user. */
export async function assertLateHandOver(machines: readonly DockerMachine[], prefix = 'late'): Promise<void> {
  const { holder, from, other, steps } = await loseWorkflow(machines, prefix, (it) => it.stopAgent());
  assert.match((await from.exec([...USER, 'ls', '/run/clusteros/receipts'])).stderr, /Permission denied/);
  await drained(other);
  // Only now: the next controller would have fetched the jobs from its disk.
  await Promise.all([POWER.mend(holder), from.startAgent()]);
  const areBack = async () => {
    const { jobs }: { jobs: LostJob[] } = JSON.parse(
      await other.must(['node-agent', 'slurm', 'lost', '--json']),
    );
    const missing = steps.filter(
      ({ job }) => !jobs.some(({ was, now }) => was === job && Number(now) > Number(job)),
    );
    assert.deepEqual(missing, []);
  };
  await eventuallyHolds('the jobs are submitted again', areBack, SOON);
  await drained(other);
  await assertRanInOrder(machines, steps);
  const areGone = async () => assert.equal(await from.must(['ls', '/run/clusteros/receipts']), '');
  await eventuallyHolds('the receipts are removed', areGone, SOON);
}

/** It is cancelled when the next controller answers, and does not know it yet. */
export async function assertCancelHolds(
  machines: readonly DockerMachine[],
  prefix = 'cancel',
): Promise<void> {
  const { holder, from, steps } = await loseWorkflow(machines, prefix);
  const last = steps.at(-1) ?? assert.fail();
  const cancel = `until squeue >/dev/null; do sleep 0.1; done; scancel ${last.job}`;
  await from.must([...USER, 'sh', '-c', cancel], { timeoutMs: SOON.deadlineMs });
  await POWER.mend(holder);
  await drained(from);
  await assertRanInOrder(machines, steps.slice(0, -1));
  const states = await from.must([
    'squeue',
    '--noheader',
    '--states=all',
    `--jobs=${last.job}`,
    '--format=%T',
  ]);
  assert.deepEqual([states, (await readLedger(machines)).has(last.tag)], ['CANCELLED\nCANCELLED\n', false]);
}
