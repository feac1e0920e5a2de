/** Jobs side by side, as the schedule allows; then the failed scenarios once more, each alone. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, freemem } from 'node:os';
import * as path from 'node:path';
import { endLine, logName, startLine } from './report.ts';
import { type Outcome, type RunOptions, runJob } from './run-job.ts';
import { IMAGES, type Job, nextJob } from './schedule.ts';

/** Programs that run beside each other wait for disks and for each other: a processor serves a little more. */
const SERVES = 1.3;

interface RunAll extends RunOptions {
  /** Folder for what each job said; emptied first. */
  readonly logs: string;
  /** Print all that a job says, and not only what a failed one said. */
  readonly verbose: boolean;
  readonly retries: boolean;
  readonly print: (text: string) => void;
}

interface Ran {
  /** Of each job; of its second run, if that passed. */
  readonly outcomes: readonly Outcome[];
  /** The first runs of those. */
  readonly flaky: readonly Outcome[];
}

/** Every job runs, however long the run takes, unless the signal aborts. */
export async function runAll(jobs: readonly Job[], options: RunAll, run = runJob): Promise<Ran> {
  const { logs, verbose, print, signal } = options;
  rmSync(logs, { recursive: true, force: true });
  mkdirSync(logs, { recursive: true });
  const runAs = async (job: Job, name: string) => {
    if (!verbose) print(startLine({ name }));
    const outcome = await run(job, options);
    writeFileSync(path.join(logs, logName(name)), outcome.text);
    if (verbose || outcome.failed > 0) print(outcome.text);
    if (!verbose) print(endLine(outcome));
    return outcome;
  };
  const outcomes = await sideBySide(jobs, signal, (job) => runAs(job, job.name));
  const flaky: Outcome[] = [];
  for (const [index, first] of outcomes.entries()) {
    if (!options.retries || first.failed === 0 || !first.job.scenario || signal.aborted) continue;
    const second = await runAs(first.job, `${first.job.name}, once more`);
    const skipsMore =
      second.skipped.length > first.skipped.length ||
      second.skipped.some((why) => !first.skipped.includes(why));
    if (second.failed > 0 || skipsMore) continue;
    outcomes[index] = second;
    flaky.push(first);
  }
  return { outcomes, flaky };
}

async function sideBySide(
  jobs: readonly Job[],
  signal: AbortSignal,
  run: (job: Job) => Promise<Outcome>,
): Promise<Outcome[]> {
  const capacity = { cpu: availableParallelism() * SERVES, memoryMiB: (freemem() / 2 ** 20) * 0.9 };
  const waiting = [...jobs];
  const running = new Map<Job, Promise<void>>();
  const outcomes: Outcome[] = [];
  const begin = async (job: Job) => {
    outcomes.push(await run(job));
    running.delete(job);
  };
  while (running.size > 0 || (waiting.length > 0 && !signal.aborted)) {
    const imagesMade = ![...waiting, ...running.keys()].some(({ name }) => name === IMAGES);
    const next = signal.aborted ? undefined : nextJob(waiting, [...running.keys()], capacity, imagesMade);
    if (next !== undefined) {
      waiting.splice(waiting.indexOf(next), 1);
      running.set(next, begin(next));
    } else if (running.size > 0) await Promise.race(running.values());
    else throw new Error(`never started: ${waiting.map(({ name }) => name).join(', ')}`);
  }
  return outcomes;
}
