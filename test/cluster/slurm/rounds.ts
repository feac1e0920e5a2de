/** Faults of the machine with the controller while a workflow submits jobs of all kinds. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { clock } from '../../../build/host.ts';
import type { DockerMachine } from '../docker/machine.ts';
import { holderOf } from '../leadership.ts';
import type { Machine } from '../machines.ts';
import { eventually, eventuallyHolds } from '../waits.ts';
import type { Fault } from './faults.ts';
import { type Accepted, drained, queueOn, readLedger, submit, USER } from './ledger.ts';

const ROLE = 'slurm-controller';
const WORKFLOW = readFileSync(new URL('./workflow.sh', import.meta.url), 'utf8');
/** Only the backfill scheduler starts heterogeneous jobs, by default every 30 s. */
export const QUICK_BACKFILL = 'SchedulerParameters=batch_sched_delay=0,nohold_on_prolog_fail,bf_interval=1';
const SOON = { deadlineMs: 300_000, everyMs: 200 };
/** slurmctld saves at once, or five seconds after the last time. */
const SAVED_MS = 6_000;

export interface Step extends Accepted {
  /** Those under which it witnesses itself: an array has one for each task. */
  readonly tags: readonly string[];
  /** The tag of the job that it waits for. */
  readonly after: string | undefined;
}

/** See workflow.sh. It is thrown where it is awaited. */
export function submitWorkflow(from: Machine, prefix: string, count: number, options: readonly string[]) {
  const argv = [...USER, 'sh', '-c', WORKFLOW, 'sh', prefix, `${count}`, ...options];
  const steps = from.must(argv, { timeoutMs: SOON.deadlineMs }).then((stdout) =>
    stdout
      .trim()
      .split('\n')
      .map((line): Step => {
        const [atMs, tag = '', job = '', tasks, after] = line.trim().split(' ');
        const tags = Array.from({ length: Number(tasks) }, (_, at) => `${tag}_${at + 1}`);
        return { atMs: Number(atMs), tag, job, tags: tags.length === 0 ? [tag] : tags, after };
      }),
  );
  steps.catch(() => {});
  return steps;
}

/** Each job and each task has begun once and ended once, and after what it waited for. */
export async function assertRanInOrder(machines: readonly Machine[], steps: readonly Step[]): Promise<void> {
  const ledger = await readLedger(machines);
  const numbers = steps.map(({ job }) => job);
  assert.equal(new Set(numbers).size, numbers.length, 'no number was given twice');
  const wrong = steps.flatMap(({ job, tags }) =>
    tags.flatMap((tag) => {
      const { begins = [], ends = [] } = ledger.get(tag) ?? {};
      return begins.length === 1 && ends.length === 1 ? [] : [{ job, tag, begins, ends }];
    }),
  );
  assert.deepEqual(wrong, [], 'each job ran once');
  const timesOf = (step: Step | undefined) =>
    step?.tags.flatMap((tag) => ledger.get(tag)?.timesMs ?? []) ?? [];
  const early = steps.filter(
    (step) => Math.min(...timesOf(step)) < Math.max(...timesOf(steps.find(({ tag }) => tag === step.after))),
  );
  assert.deepEqual(early, [], 'no job began before the one that it waited for had ended');
}

/** Enough to survive the next fault. A node whose slurmctld has failed is not ready for half a minute longer. */
function rejoined(machines: readonly Machine[]): Promise<unknown> {
  const check = async () => {
    for (const { consensus, members = [], mesh } of await Promise.all(
      machines.map((it) => it.agentStatus()),
    )) {
      const alive = members.filter(({ status }) => status === 'alive').length;
      const all = machines.length;
      assert.deepEqual(
        [consensus?.quorum, consensus?.voters.length, alive, mesh?.handshakes],
        [true, all, all, all - 1],
      );
    }
    assert.doesNotMatch((await machines[0]?.must(['sinfo', '--noheader', '--format=%T'])) ?? '', /\*|down/);
  };
  return eventuallyHolds('all machines are back', check, SOON);
}

interface Round {
  readonly fault: Fault;
  /** From the start of the workflow to the fault. */
  readonly afterMs: number;
}

/** A job that runs through a fault, saved long before it. @returns what ends it */
async function startLongJob(machines: readonly DockerMachine[], tag: string) {
  const holder = await holderOf(
    machines.filter(({ on }) => on),
    ROLE,
  );
  const options = [`--exclude=${holder.name}`];
  const { accepted } = await submit(holder, { prefix: tag, count: 1, seconds: 3_600, options });
  const runs = async () => assert.match(`${await queueOn(holder)}`, new RegExp(`${tag}\\S* RUNNING`));
  await eventuallyHolds(`${tag} runs`, runs, SOON);
  const saved = clock.pause(SAVED_MS);
  return { saved, holder, ...(accepted[0] ?? assert.fail()) };
}

/** @param say gets a line for each round @returns the jobs of all rounds */
export async function runRounds(
  machines: readonly DockerMachine[],
  rounds: readonly Round[],
  say: (line: string) => void,
  prefix = 'r',
): Promise<readonly Step[]> {
  const all: Step[] = [];
  let long = await startLongJob(machines, `${prefix}0long`);
  for (const [index, { fault, afterMs }] of rounds.entries()) {
    const [round, beganMs] = [`${prefix}${index + 1}`, clock.monotonicMs()];
    await Promise.all([rejoined(machines), long.saved]);
    const holder = await holderOf(machines, ROLE);
    assert.equal(holder, long.holder, 'the controller has moved without a fault');
    const from = machines.find((machine) => machine !== holder) ?? assert.fail();
    // Jobs on the machine itself are lost with it.
    const submitted = submitWorkflow(from, round, 3, [`--exclude=${holder.name}`]);
    await clock.pause(afterMs);
    await fault.strike(holder, machines);
    const cutMs = clock.wallClock().getTime();
    await eventually('the queue answers', () => queueOn(from), SOON);
    const silentMs = clock.wallClock().getTime() - cutMs;
    const [steps] = await Promise.all([submitted, fault.mend(holder)]);
    const before = long;
    assert.match(`${await queueOn(from)}`, new RegExp(`${before.job} ${before.tag} RUNNING`));
    await from.must(['scancel', before.job]);
    if (index + 1 < rounds.length) long = await startLongJob(machines, `${round}long`);
    await drained(from, /long/);
    assert.equal((await readLedger(machines)).get(before.tag)?.begins.length, 1, 'a running job continues');
    await assertRanInOrder(machines, steps);
    all.push(...steps);
    const { jobs } = JSON.parse(await from.must(['node-agent', 'slurm', 'lost', '--json']));
    const back = steps.filter(({ job }) => jobs.some(({ was }) => was === job));
    const moved = back.filter(({ job }) => !jobs.some(({ now }) => now === job));
    const seconds = (ms: number) => `${(ms / 1000).toFixed(1)} s`;
    say(
      `round ${index + 1}: ${holder.name} ${fault.what}; squeue answered after ${seconds(silentMs)}; ` +
        `${steps.length} jobs ran once, ${back.length} were put back, ${moved.length} with a new number; ` +
        `${seconds(clock.monotonicMs() - beganMs)}`,
    );
  }
  return all;
}
