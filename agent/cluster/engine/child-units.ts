import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import type { Child } from '../../base/host/children.ts';
import { children, clock, files, logs } from '../../base/host.ts';
import { createTurns } from './serial-queue.ts';
import type { UnitName, UnitSpec, UnitState, Units } from './units.ts';

const RECORD_BYTES = 4_096;
const LOG_BYTES = 4 * 1024 * 1024;
const LOOK_MS = 20;

/** What is kept of a started program, so that the next agent finds it again. */
interface Record extends Child {
  readonly configDigest: string;
  readonly exit?: UnitState['exit'];
}

/**
 * Programs as our own children, for where there is no systemd. They are sessions of their own and outlive us;
 * a record in the run folder lets the next agent adopt them.
 *
 * @param run the folder that a reboot empties; records are in `units/`, output in `log/`
 */
export function childUnits(run: string, environment: Readonly<globalThis.Record<string, string>>): Units {
  const folder = path.join(run, 'units');
  const recordOf = (name: UnitName) => path.join(folder, `${name}.json`);
  const logOf = (name: UnitName) => path.join(run, 'log', `${name}.log`);

  /** While its process lives, a record does not change. */
  const seen = new Map<UnitName, Record>();

  async function load(name: UnitName): Promise<Record | undefined> {
    const found = await files.readLimited(recordOf(name), RECORD_BYTES);
    if (found === undefined) return undefined;
    try {
      return JSON.parse(found.bytes.toString('utf8')) as Record;
    } catch {
      // Half-written by a crash: the program is found in another way (a busy port), or not at all.
      return undefined;
    }
  }

  const save = (name: UnitName, record: Record) =>
    files.writeVolatile(recordOf(name), JSON.stringify(record), 0o600);

  /** How programs ended that we started: an end may come before its record is written. */
  const ends = new Map<UnitName, { pid: number; exit: UnitState['exit'] }>();
  const saving = createTurns();

  async function keepEnd(name: UnitName): Promise<void> {
    const [now, end] = [await load(name), ends.get(name)];
    // Another run may have begun meanwhile; its record stays.
    if (now !== undefined && now.pid === end?.pid) await save(name, { ...now, exit: end.exit });
  }

  const units: Units = {
    async start(spec) {
      const state = await units.observe(spec.name);
      if (state.state === 'running') {
        if (state.configDigest === spec.configDigest) return;
        await units.stop(spec.name, 5_000);
      }
      requireProgram(spec);
      await files.makeFolder(run, 0o755);
      await files.makeFolder(folder, 0o700);
      await files.makeFolder(path.dirname(logOf(spec.name)), 0o700);
      await logs.keepTail(logOf(spec.name), LOG_BYTES);
      const child = children.startChild(bound(spec), {
        environment: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...environment, ...spec.environment },
        log: logOf(spec.name),
        onEnd: (pid, exit) => {
          ends.set(spec.name, { pid, exit });
          // The folder may be full or gone: we know the end all the same, only the next agent will not.
          saving.exclusive(() => keepEnd(spec.name)).catch(() => {});
        },
      });
      if (child === undefined) {
        throw new AgentError({
          code: 'unit.start',
          exit: 'internal',
          message: `${spec.argv[0]} could not be started`,
        });
      }
      const started = { ...child, configDigest: spec.configDigest };
      await saving.exclusive(() => save(spec.name, started));
    },

    async stop(name, timeoutMs) {
      const record = await load(name);
      if (record === undefined || !children.isRunning(record)) return;
      await terminate(name, record, timeoutMs);
    },

    async observe(name, more) {
      const known = seen.get(name);
      const lives = known !== undefined && children.isRunning(known);
      if (!lives && areAbsent(recordOf(name), logOf(name))) return { state: 'stopped', lastLines: [] };
      const record = lives ? known : await load(name);
      const runs = lives || (record !== undefined && children.isRunning(record));
      const lastLines = runs && more === undefined ? [] : await logs.lastLines(logOf(name), 20);
      if (record === undefined) return { state: 'stopped', lastLines };
      if (runs) {
        seen.set(name, record);
        return { state: 'running', pid: record.pid, configDigest: record.configDigest, lastLines };
      }
      const end = ends.get(name);
      const exit = end?.pid === record.pid ? end.exit : record.exit;
      return {
        state: exit?.code === 0 || exit?.signal === 'SIGTERM' ? 'stopped' : 'failed',
        configDigest: record.configDigest,
        exit,
        lastLines,
      };
    },

    signal: async (name, signal) => signalIfHandled(await load(name), signal),
  };
  return units;
}

/** Without a thread: most nodes never start etcd, and ask all the time. */
function areAbsent(...paths: readonly string[]): boolean {
  return paths.every((file) => files.markOf(file) === undefined);
}

function signalIfHandled(child: Child | undefined, signal: NodeJS.Signals): boolean {
  return child !== undefined && children.handles(child.pid, signal) && children.sendSignal(child, signal);
}

/** The kernel ends a program that must not outlive us: prctl(2), PR_SET_PDEATHSIG, by setpriv(1). */
function bound(spec: UnitSpec): readonly [string, ...string[]] {
  return spec.boundToAgent ? ['/usr/bin/setpriv', '--pdeathsig', 'KILL', ...spec.argv] : spec.argv;
}

export function requireProgram({ name, argv: [program] }: UnitSpec): void {
  if (children.programExists(program)) return;
  throw new AgentError({
    code: 'unit.missing-program',
    exit: 'internal',
    message: `${program} is not installed`,
    fix: `run apt-get install ${PACKAGES[name] ?? path.basename(program)}`,
  });
}

const PACKAGES: Readonly<globalThis.Record<string, string>> = {
  serf: 'serf',
  etcd: 'etcd-server',
  wireguard: 'wireguard-go',
};

/** A digest of what a unit was configured with, for {@link UnitSpec.configDigest}. */
export function digestOfConfig(...parts: readonly string[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(`${part.length}:`).update(part);
  return hash.digest('hex').slice(0, 32);
}

async function terminate(name: UnitName, record: Record, timeoutMs: number): Promise<void> {
  children.sendSignal(record, 'SIGTERM');
  const ended = await gone(record, timeoutMs);
  if (ended) return;
  children.sendSignal(record, 'SIGKILL');
  if (!(await gone(record, 5_000))) {
    throw new AgentError({
      code: 'unit.stop',
      exit: 'internal',
      message: `${name} (pid ${record.pid}) does not exit`,
      fix: 'check for a hung disk: dmesg',
    });
  }
}

async function gone(record: Record, timeoutMs: number): Promise<boolean> {
  const deadline = clock.monotonicMs() + timeoutMs;
  while (children.isRunning(record)) {
    if (clock.monotonicMs() >= deadline) return false;
    await clock.pause(LOOK_MS);
  }
  return true;
}
