/** One job: its files in a process of their own under Node's test runner, and what came of it. */
import * as path from 'node:path';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import type { Job } from './schedule.ts';

/** So many of the first lines of a failure, and of its last, are repeated at the end. */
const FAILURE_LINES = 15;
const TRANSCRIPT = /more: (\/tmp\/clusteros-transcripts\/\S+)/g;
const GROUP = path.join(import.meta.dirname, 'group.ts');
const PRELOAD = pathToFileURL(path.join(import.meta.dirname, 'preload.ts'));
/** Time for a process to exit after its tests were stopped. */
const ENDING_MS = 5 * 60_000;

export interface Outcome {
  readonly job: Job;
  readonly passed: number;
  readonly failed: number;
  /** Reasons, as the tests gave them. */
  readonly skipped: readonly string[];
  readonly failures: readonly Failure[];
  readonly seconds: number;
  /** Of each file of a group, what its tests took. */
  readonly secondsOf: ReadonlyMap<string, number>;
  /** All that was printed. */
  readonly text: string;
}

interface Failure {
  readonly name: string;
  /** File and line. */
  readonly where: string;
  readonly said: string;
  readonly transcripts: readonly string[];
}

export interface RunOptions {
  readonly root: string;
  readonly signal: AbortSignal;
  /** For each file: first its tests are ended, five minutes later its process (preload.ts). May be Infinity. */
  readonly limitMs: number;
  /** Folder in which each process notes what it used of the processor. */
  readonly usage: string;
  readonly namePatterns?: readonly string[] | undefined;
}

/** Never fails: what cannot be run is a failure of its own. */
export async function runJob(job: Job, options: RunOptions): Promise<Outcome> {
  const { root, signal, limitMs, usage, namePatterns } = options;
  const started = performance.now();
  const files = job.files.map((file) => path.join(root, file));
  const shared = files.length > 1;
  const events = run({
    files: shared ? [GROUP] : files,
    argv: shared ? files : [],
    concurrency: 1,
    timeout: limitMs,
    execArgv: ['--import', preload(limitMs, usage), '--disable-warning=ExperimentalWarning'],
    signal,
    cwd: root,
    ...(namePatterns === undefined ? {} : { testNamePatterns: [...namePatterns] }),
  });
  const seen = { passed: 0, failed: 0 };
  const skipped: string[] = [];
  const failures: Omit<Failure, 'transcripts'>[] = [];
  const secondsOf = new Map<string, number>();
  let hasEnded = false;
  events.on('test:summary', ({ counts, file }) => {
    hasEnded ||= file !== undefined;
    if (file !== undefined) return;
    const { passed, failed, cancelled } = counts as typeof counts & { failed: number };
    seen.passed += passed;
    seen.failed += failed + cancelled;
  });
  events.on('test:complete', ({ name, file, nesting, details }) => {
    if (nesting !== 0 || file === undefined || name === file) return;
    const its = path.relative(root, file);
    secondsOf.set(its, (secondsOf.get(its) ?? 0) + details.duration_ms / 1000);
  });
  events.on('test:pass', ({ name, file, skip, todo }) => {
    const reason = skip ?? todo;
    if (reason !== undefined && reason !== false)
      skipped.push(typeof reason === 'string' ? reason : 'no reason given');
    // Node counts a process without any test as a test that passed.
    if (path.resolve(root, name) === file) seen.passed -= 1;
  });
  events.on('test:fail', ({ name, file, line, details, todo }) => {
    const { error } = details;
    // A suite only repeats what its tests said.
    if (todo || (error as { failureType?: string }).failureType === 'subtestsFailed') return;
    const where = file === undefined ? job.name : `${path.relative(root, file)}:${line}`;
    const lines = inspect(error.cause ?? error).split('\n');
    const said = endsOf(lines.filter((text) => !/^\s+at .*node:internal/.test(text)));
    failures.push({ name, where, said: said.map((text) => `    ${text}\n`).join('') });
  });
  const fail = (name: string, why: string) => failures.push({ name, where: name, said: `    ${why}\n` });
  let text = '';
  try {
    for await (const piece of events.compose(new spec())) text += piece;
  } catch (error) {
    fail(job.name, inspect(error));
  }
  if (failures.length === 0 && namePatterns === undefined) {
    if (secondsOf.size > 0 && !hasEnded) fail(job.name, 'its process exited before its tests had ended');
    else if (!shared && secondsOf.size === 0) fail(job.name, 'it holds no test');
    else if (shared) for (const file of job.files) if (!secondsOf.has(file)) fail(file, 'it holds no test');
  }
  // Node's counts leave out suites, whose bodies and hooks can fail too.
  const failed = Math.max(seen.failed, failures.length);
  const transcripts = [...text.matchAll(TRANSCRIPT)].map(([, file = '']) => file);
  return {
    ...{ job, passed: seen.passed, failed, skipped, text, secondsOf },
    failures: failures.map((failure) => ({ ...failure, transcripts })),
    seconds: (performance.now() - started) / 1000,
  };
}

/** A failure often quotes a log, whose end says most. */
function endsOf(lines: readonly string[]): readonly string[] {
  const left = lines.length - 2 * FAILURE_LINES;
  return left <= 1 ? lines : lines.toSpliced(FAILURE_LINES, left, `(${left} lines are left out)`);
}

function preload(limitMs: number, usage: string): string {
  const url = new URL(PRELOAD);
  url.searchParams.set('usage', usage);
  if (limitMs < Infinity) url.searchParams.set('limit', String(limitMs + ENDING_MS));
  return url.href;
}
