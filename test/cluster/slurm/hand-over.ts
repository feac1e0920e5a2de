/** Receipts whose way to the next controller is not straight. */
import assert from 'node:assert/strict';
import { RECEIPTS } from '../../../agent/workloads/slurm/receipts/receipt.ts';
import type { LostJob } from '../../../agent/workloads/slurm/recovery/record.ts';
import type { DockerMachine } from '../docker/machine.ts';
import { settled } from '../forming.ts';
import { holderOf } from '../leadership.ts';
import { eventuallyHolds } from '../waits.ts';
import { CRASH, POWER, signalSlurmd, stopCopying } from './faults.ts';
import { drained, readLedger, submit, USER } from './ledger.ts';
import { assertRanInOrder, submitWorkflow } from './rounds.ts';

const ROLE = 'slurm-controller';
const WAITERS = 30;
const SOON = { deadlineMs: 180_000, everyMs: 500 };

/** @param condition a command of the shell */
function until(machine: DockerMachine, condition: string, timeoutMs = SOON.deadlineMs) {
  return machine.must(['sh', '-c', `until ${condition}; do sleep 0.05; done`], { timeoutMs });
}

const isSaved = ({ name }: DockerMachine) => `grep -qs ${name} /var/lib/clusteros/slurm/node_state`;
const stepOf = (job) => ({ ...job, tags: [job.tag] });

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
  await until(holder, `${isSaved(holder)} && sleep 1`);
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
  assert.match((await from.exec([...USER, 'ls', RECEIPTS])).stderr, /Permission denied/);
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
  const areGone = async () => assert.equal(await from.must(['ls', RECEIPTS]), '');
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

/** The jobs name a node that has registered since the last copy of the state. */
export async function assertUnsavedNodeGetsItsJobs(machines: readonly DockerMachine[]): Promise<void> {
  await settled(machines, SOON);
  const holder = await holderOf(machines, ROLE);
  const [from, young] = machines.filter((machine) => machine !== holder);
  assert.ok(from && young);
  await until(holder, isSaved(young));
  await holder.must(['scontrol', 'update', 'partitionname=all', 'state=DOWN']);
  await holder.must(['scontrol', 'delete', `nodename=${young.name}`]);
  await until(holder, `! ${isSaved(young)} && sleep 1`);
  await stopCopying(holder);
  await signalSlurmd(young, 'HUP');
  await until(holder, `scontrol show node ${young.name}`);
  const options = [`--nodelist=${young.name}`];
  const { accepted } = await submit(from, { prefix: 'on-young', count: 1, seconds: 1, options });
  const steps = await submitWorkflow(from, 'off-young', 1, [`--exclude=${young.name}`]);
  await POWER.strike(holder, machines);
  await holderOf([from, young], ROLE);
  await POWER.mend(holder);
  await drained(from);
  await assertRanInOrder(machines, [...accepted.map(stepOf), ...steps]);
}

/** `sbatch --wait` takes a job that the controller does not know for a success. Of many, some ask just when it fails. */
export async function assertWaitOutlastsCrash(machines: readonly DockerMachine[]): Promise<void> {
  await settled(machines, SOON);
  const holder = await holderOf(machines, ROLE);
  const from = machines.find((machine) => machine !== holder) ?? assert.fail();
  await holder.must(['scontrol', 'update', 'partitionname=all', 'state=DOWN']);
  await stopCopying(holder);
  const one = `sbatch --wait --quiet --job-name=waits --output=/dev/null --mem=10 --wrap='exit 3'; echo $?`;
  const all = `for i in $(seq ${WAITERS}); do (${one}) & done; wait`;
  const waiting = from.exec([...USER, 'sh', '-c', all], { timeoutMs: SOON.deadlineMs });
  await until(from, `[ $(squeue --noheader --name=waits | wc -l) = ${WAITERS} ] && sleep 0.4`);
  await POWER.strike(holder, machines);
  const { stdout, stderr } = await waiting;
  await POWER.mend(holder);
  assert.equal(stdout, '3\n'.repeat(WAITERS), stderr);
}

/** The controller takes the report of an exit and never answers, so the job's slurmstepd outlives the recovery. */
export async function assertUnansweredExitCounts(machines: readonly DockerMachine[]): Promise<void> {
  await settled(machines, SOON);
  const holder = await holderOf(machines, ROLE);
  const [from, on] = machines.filter((machine) => machine !== holder);
  assert.ok(from && on);
  const add = async (prefix: string, seconds: number, ...options: string[]) =>
    (await submit(from, { prefix, count: 1, seconds, options })).accepted;
  // SLURM saves this one at once, and then nothing for five seconds.
  await add('saved', 0, `--nodelist=${from.name}`);
  const [job = assert.fail()] = await add('unanswered', 1, `--exclude=${holder.name},${from.name}`);
  const after = await add('follower', 0, `--dependency=afterok:${job.job}`);
  const logs = (text: string) => until(on, `journalctl -q --since=-2min -g '${text}'`, 30_000);
  await logs(`Launching batch job ${job.job} `);
  await holder.must(['systemctl', 'kill', '--signal=STOP', 'clusteros-role-slurm-controller']);
  await logs(`job ${job.job} completed`);
  await holder.setCable(false);
  await logs(`Retrying job complete RPC for StepId=${job.job}.batch`);
  await holder.setCable(true);
  await drained(from);
  await assertRanInOrder(machines, [job, ...after].map(stepOf));
}

/** The recovery holds a job that the saved queue has as pending, and then the node that runs it loses its power. */
export async function assertHeldJobIsFreed(machines: readonly DockerMachine[]): Promise<void> {
  await settled(machines, SOON);
  const holder = await holderOf(machines, ROLE);
  const [from, on] = machines.filter((machine) => machine !== holder);
  assert.ok(from && on);
  // SLURM saves this one at once, and then nothing for five seconds.
  await submit(from, { prefix: 'first', count: 1, seconds: 0, options: [`--nodelist=${from.name}`] });
  const options = [`--exclude=${holder.name},${from.name}`];
  const { accepted } = await submit(from, { prefix: 'held', count: 1, seconds: 20, options });
  const { job, tag } = accepted[0] ?? assert.fail();
  await until(on, `journalctl -q --since=-2min -g 'Launching batch job ${job} '`);
  await CRASH.strike(holder, machines);
  const isHeld = `squeue --noheader --jobs=${job} --format=%r | grep -q Held`;
  await until(from, isHeld);
  await POWER.strike(on, machines);
  await until(from, `squeue >/dev/null && ! ${isHeld}`, 240_000);
  await POWER.mend(on);
  await drained(from);
  const state = await from.must(['squeue', '--noheader', '--states=all', `--jobs=${job}`, '--format=%T']);
  // It begins again if SLURM had killed it by then.
  const ends = (await readLedger(machines)).get(tag)?.ends.length ?? 0;
  assert.match(`${state.trim()} ${ends}`, /^(CANCELLED 0|COMPLETED 1)$/);
}
