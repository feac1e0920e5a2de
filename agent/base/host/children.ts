import { spawn } from 'node:child_process';
import { accessSync, closeSync, constants as files, openSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';

/** A program that goes on when we end, known by its process id and its time of start. */
export interface Child {
  readonly pid: number;
  /** Field 22 of /proc/PID/stat: it distinguishes a reused process id. */
  readonly startTime: string;
}

interface ChildOptions {
  readonly environment: Readonly<Record<string, string>>;
  /** Output is appended to it. */
  readonly log: string;
  /** Called when it ends while we still run, never before {@link startChild} has returned. */
  readonly onEnd: (pid: number, exit: { code?: number | undefined; signal?: string | undefined }) => void;
}

/**
 * Start a program in a session of its own.
 *
 * @returns undefined when it could not be started
 */
export function startChild(argv: readonly [string, ...string[]], options: ChildOptions): Child | undefined {
  const [program, ...args] = argv;
  const log = openSync(options.log, 'a', 0o600);
  try {
    const child = spawn(program, args, {
      env: options.environment,
      stdio: ['ignore', log, log],
      cwd: '/',
      detached: true,
    });
    child.unref();
    const { pid } = child;
    child.once('error', () => {});
    if (pid === undefined) return undefined;
    child.once('exit', (code, signal) =>
      options.onEnd(pid, { code: code ?? undefined, signal: signal ?? undefined }),
    );
    return identify(pid) ?? { pid, startTime: '' };
  } finally {
    closeSync(log);
  }
}

/** The process that has this number now, if any. */
export function identify(pid: number): Child | undefined {
  const startTime = startTimeOf(pid);
  return startTime === undefined ? undefined : { pid, startTime };
}

/** Whether it is still the same process. A zombie does not count. */
export function isRunning({ pid, startTime }: Child): boolean {
  return startTimeOf(pid) === startTime;
}

/** @returns false when there was nobody to send it to */
export function sendSignal(child: Child, signal: NodeJS.Signals): boolean {
  if (!isRunning(child)) return false;
  try {
    process.kill(child.pid, signal);
    return true;
  } catch {
    // It ended in between.
    return false;
  }
}

/** Whether a process has its own way with a signal, which would end it otherwise; SigCgt in proc(5). */
export function handles(pid: number, signal: NodeJS.Signals): boolean {
  const [, caught = '0'] = /^SigCgt:\s*(\w+)$/m.exec(readOf(pid, 'status') ?? '') ?? [];
  return ((BigInt(`0x${caught}`) >> BigInt(constants.signals[signal] - 1)) & 1n) === 1n;
}

/** A file that nobody may execute is no program either: half installed, or hidden by a container. */
export function programExists(file: string): boolean {
  try {
    accessSync(file, files.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** proc(5): the name may hold blanks and brackets, so what counts stands after the last bracket. */
function startTimeOf(pid: number): string | undefined {
  const stat = readOf(pid, 'stat');
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ') ?? [];
  return fields[0] === 'Z' || fields[0] === 'X' ? undefined : fields[19];
}

/** Undefined when there is no such process. */
function readOf(pid: number, name: 'stat' | 'status'): string | undefined {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return undefined;
  }
}
