/**
 * `npm test`: one schedule for every file. Builds, emulated machines and units come first; then the scenarios with
 * deadlines, which wait more than they compute and share the processors with each other only. A file that hangs is ended
 * and has failed. The last line is `N passed, N failed`.
 */
import { randomInt } from 'node:crypto';
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { affectedSince } from './affected.ts';
import { collect, collectNamed, type TestFile } from './collect.ts';
import { parseCommand, type TestCommand, USAGE } from './command.ts';
import { deepList, deepSeconds, renderDeepList, renderFiles } from './depth-list.ts';
import { signalDescendants } from './descendants.ts';
import { failureLines, flakyLines, skipLines, timeTable, totalLine } from './report.ts';
import { runAll } from './run-all.ts';
import { IMAGES, type Job, jobsOf } from './schedule.ts';
import { filesOfShard } from './shards.ts';
import {
  keepSeen,
  overBudget,
  readBudget,
  readSeen,
  type Times,
  takeUsage,
  timesOf,
  writeBudget,
} from './times.ts';

const ROOT = path.join(import.meta.dirname, '..', '..');
/** For what each job said. */
const LOGS = {
  whole: path.join(ROOT, '.cache', 'test-logs'),
  named: path.join(ROOT, '.cache', 'test-logs-named'),
};
const MINUTE_MS = 60_000;
/** Far above what a file takes: one that goes on so long hangs. Whoever names files or wants all has patience. */
const LIMIT_MINUTES = 30;
const IMAGES_JOB: Job = {
  ...{ name: IMAGES, files: ['test/runner/images.test.ts'], seconds: 120 },
  ...{ cpu: 1.5, memoryMiB: 4096, images: false, heavy: true, deadlines: false, scenario: false },
};

// As after `| head`: the exit code still tells.
process.stdout.on('error', () => {});
process.exitCode = await main(process.argv.slice(2));

async function main(words: readonly string[]): Promise<number> {
  if (words.includes('--help')) {
    print(USAGE);
    return 0;
  }
  // npm keeps a flag that stands before "--", and hours of tests would start without it.
  const kept = ['list', 'shard', 'name'].find((flag) => process.env[`npm_config_${flag}`] !== undefined);
  const command = kept ? { wrong: `npm took --${kept}; write -- before it` } : parseCommand(words);
  if ('wrong' in command) {
    process.stderr.write(`clusteros: ${command.wrong}\n${USAGE}`);
    return 2;
  }
  const budget = readBudget(ROOT);
  const seconds = command.all ? deepSeconds(deepList(ROOT), budget) : budget;
  const named = command.files.length > 0;
  const files = chosen(command, seconds);
  if (typeof files === 'string') {
    process.stderr.write(`clusteros: ${files}\n`);
    return 2;
  }
  const isPart = command.affected !== undefined || command.shard !== undefined;
  if (isPart || (named && command.list))
    print(
      renderFiles(
        files.map(({ file }) => file),
        seconds,
      ),
    );
  else if (command.list) print(renderDeepList(deepList(ROOT), budget));
  if (command.list || (isPart && files.length === 0)) return 0;
  process.env.CLUSTEROS_SEED ??= String(randomInt(2 ** 31));
  if (command.all) process.env.CLUSTEROS_DEPTH = 'all';
  print(`${files.length} files; CLUSTEROS_SEED=${process.env.CLUSTEROS_SEED}\n`);

  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => end(stop, signal));
  const usage = mkdtempSync(path.join(tmpdir(), 'cos-test-usage-'));
  const patient = named || command.all;
  const expected = command.all ? seconds : { ...budget, ...readSeen() };
  const { outcomes, flaky } = await runAll(jobsFor(files, named, expected), {
    root: ROOT,
    signal: stop.signal,
    usage,
    limitMs: patient ? Infinity : LIMIT_MINUTES * MINUTE_MS,
    namePatterns: command.namePatterns.length > 0 ? command.namePatterns : undefined,
    logs: named ? LOGS.named : LOGS.whole,
    verbose: named,
    retries: !patient,
    print,
  });

  const times = timesOf(outcomes);
  const whole = !patient && !isPart && command.namePatterns.length === 0 && !stop.signal.aborted;
  if (whole) keepSeen(times);
  if (whole && command.record) writeBudget(ROOT, times);
  const cpu = new Map(
    [...takeUsage(usage, ROOT)].map(([last, seconds]) => [
      outcomes.find(({ job }) => job.files.at(-1) === last)?.job.name ?? last,
      seconds,
    ]),
  );
  const over = command.budget ? overBudget(times, budget) : [];
  if (!named) print(timeTable(outcomes, budget, cpu));
  for (const line of [...skipLines(outcomes), ...over]) print(`${line}\n`);
  print(failureLines(outcomes, named ? LOGS.named : LOGS.whole));
  for (const line of flakyLines(flaky, LOGS.whole)) print(`${line}\n`);
  print(totalLine(outcomes));
  if (stop.signal.aborted) return exitOf(stop.signal.reason.message);
  const passed = outcomes.some((outcome) => outcome.passed > 0);
  return !passed || over.length > 0 || outcomes.some(({ failed }) => failed > 0) ? 1 : 0;
}

function print(text: string): void {
  process.stdout.write(text);
}

/** The files of this run, or why they cannot be found. */
function chosen({ files, kinds, affected, shard }: TestCommand, seconds: Times): TestFile[] | string {
  const missing = files.find((file) => !existsSync(file));
  if (missing !== undefined) return `there is no file ${missing}`;
  const all = files.length > 0 ? collectNamed(ROOT, files) : collect(ROOT, kinds);
  let names = all.map(({ file }) => file);
  try {
    if (affected !== undefined) names = affectedSince(ROOT, affected, names);
  } catch (error) {
    if (error.stderr === undefined) throw error;
    return `cannot compare with ${affected}: ${String(error.stderr).trim()}`;
  }
  if (shard !== undefined) names = filesOfShard(names, seconds, shard);
  return all.filter(({ file }) => names.includes(file));
}

/** The tests and all that they started get SIGTERM; the second time, SIGKILL. */
function end(stop: AbortController, signal: 'SIGINT' | 'SIGTERM'): void {
  if (!stop.signal.aborted) {
    process.stderr.write('clusteros: stopping the tests; press Ctrl-C again to exit at once\n');
    signalDescendants('SIGTERM');
    // Node's runner writes into the reason.
    stop.abort(new Error(signal));
    return;
  }
  signalDescendants('SIGKILL');
  process.exit(exitOf(signal));
}

function exitOf(signal: unknown): number {
  return signal === 'SIGTERM' ? 143 : 130;
}

/** Files that somebody named run one after the other, in their order. */
function jobsFor(files: readonly TestFile[], named: boolean, seconds: Times): Job[] {
  if (!named) return jobsOf(files, (file) => seconds[file], IMAGES_JOB);
  return files.map(({ file }) => ({
    ...{ name: file, files: [file], seconds: 0 },
    ...{ cpu: Infinity, memoryMiB: 0, images: false, heavy: false, deadlines: false, scenario: false },
  }));
}
