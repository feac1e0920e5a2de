import { AgentError } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import type { FoundCondition } from '../engine/controller.ts';
import { failed, NO_FAILURES } from '../engine/restart.ts';
import { createTurns } from '../engine/serial-queue.ts';
import type { UnitState } from '../engine/units.ts';
import { deaf, endedCondition, missing, portBusy } from './conditions.ts';
import { type SerfSettings, unitSpec } from './config.ts';
import type { Wanted } from './desired.ts';
import { hasOthers } from './members.ts';
import type { SerfProcess } from './process.ts';
import { connectSerf, type SerfClient } from './rpc/client.ts';
import type { Endpoint } from './rpc/connection.ts';
import type { Session } from './session.ts';
import { patienceOf, planSerf } from './supervise.ts';

interface Supervisor {
  /**
   * Look at the process and do the next step towards the wish.
   *
   * @returns why Serf does not run
   */
  supervise(wish: Wanted, nowMs: number): Promise<FoundCondition | undefined>;
  /** Stop Serf permanently; a running one leaves first. */
  leave(endpoint: Endpoint | undefined): Promise<void>;
  now(): Supervised;
  /** Learn from its files what a Serf that outlived the agent tells others. */
  recall(): Promise<void>;
}

interface Supervised {
  readonly leaving: boolean;
  /** As of the last look, start or stop. */
  readonly running: boolean;
  /** How long Serf may be silent now before it is started again. */
  readonly patienceMs: number;
  /** How many Serfs have been started here. */
  readonly starts: number;
  /** The address that the process that runs tells others. */
  readonly told: string | undefined;
}

/** The unit's state is looked at this often while Serf answers: under systemd that is a process each time. */
const OBSERVE_MS = 10_000;
const STOP_MS = 5_000;
/** A Serf answers within milliseconds; what else has the port may say nothing at all. */
const ORPHAN_MS = 1_000;

interface Deps {
  readonly log: Log;
  readonly slack: () => number;
}

export function createSupervisor(serf: SerfProcess, session: Session, { log, slack }: Deps): Supervisor {
  let restart = NO_FAILURES;
  let leaving = false;
  let starts = 0;
  let told: string | undefined;
  const watch = createWatch(serf, session);
  /** There is no such program: so it was at the last attempt. */
  let absent: FoundCondition | undefined;
  // The loop and an operator's `leave` must not run at the same time.
  const turns = createTurns();

  async function observe(nowMs: number): Promise<UnitState> {
    const { unit, hasEnded } = await watch.look(nowMs);
    if (!hasEnded) return unit;
    restart = failed(restart, nowMs);
    session.reset();
    log.warning('serf exited', { code: unit.exit?.code, signal: unit.exit?.signal });
    if (unit.lastLines.some((line) => /snapshot/i.test(line))) await serf.forgetSnapshot();
    return unit;
  }

  async function start(wish: Wanted, nowMs: number): Promise<FoundCondition | undefined> {
    session.expectNew();
    try {
      const problem = await launch(serf, wish);
      if (problem !== undefined) return problem;
    } catch (error) {
      restart = failed(restart, nowMs);
      if (!(error instanceof AgentError) || error.code !== 'unit.missing-program') throw error;
      absent = missing(error);
      return absent;
    }
    absent = undefined;
    told = wish.settings.advertise;
    watch.expect(true);
    starts += 1;
    log.info('serf started', { advertise: told });
    return undefined;
  }

  async function step(wish: Wanted, nowMs: number): Promise<FoundCondition | undefined> {
    const { settings, keys } = wish;
    const now = await observe(nowMs);
    const keysAreRight = now.state !== 'running' || (await serf.hasKeys(keys));
    const next = planSerf(
      {
        unit: now.state,
        current: now.configDigest === unitSpec(settings).configDigest && keysAreRight,
        moved: told !== undefined && told !== settings.advertise && hasOthers(session.members, settings.id),
        silentSinceMs: session.silentSinceMs,
        restart,
        slack: slack(),
        leaving,
      },
      nowMs,
    );
    if (next === 'keep') return undefined;
    if (next === 'wait' && now.state === 'running')
      return deaf(nowMs - (session.silentSinceMs ?? nowMs), patienceOf(restart, slack()));
    // A program that is absent has not ended: it has never begun.
    if (next === 'wait') return absent ?? endedCondition(now, settings, restart);
    if (next !== 'start') {
      log.info('restarting serf', { reason: next, from: told, to: settings.advertise });
      if (next === 'leave-and-restart') await sayGoodbye(endpointOf(settings), log);
      if (next === 'kill-and-restart') restart = failed(restart, nowMs);
      session.reset();
      await serf.stop(next === 'kill-and-restart' ? 1_000 : STOP_MS);
      watch.expect(false);
    }
    return start(wish, nowMs);
  }

  return {
    supervise: (wish, nowMs) => turns.exclusive(() => step(wish, nowMs)),
    leave: (endpoint) => {
      leaving = true;
      return turns.exclusive(async () => {
        const { state } = await serf.observe();
        if (state === 'running' && endpoint !== undefined) await sayGoodbye(endpoint, log);
        session.reset();
        await serf.stop(STOP_MS);
        await serf.forgetSnapshot();
        watch.expect(false);
      });
    },
    now: () => ({
      leaving,
      running: watch.isRunning(),
      patienceMs: patienceOf(restart, slack()),
      starts,
      told,
    }),
    recall: async () => {
      told ??= await serf.toldAddress();
    },
  };
}

/** Looks at Serf's unit, and notices when it has ended without us. */
function createWatch(serf: SerfProcess, session: Session) {
  let unit: UnitState | undefined;
  let observedMs = Number.NEGATIVE_INFINITY;
  let expected = false;
  return {
    isRunning: () => expected,
    /** We have started or stopped it. */
    expect(runs: boolean): void {
      unit = undefined;
      expected = runs;
    },
    async look(nowMs: number): Promise<{ readonly unit: UnitState; readonly hasEnded: boolean }> {
      const isRecent = session.open && nowMs - observedMs < OBSERVE_MS;
      if (unit?.state === 'running' && isRecent) return { unit, hasEnded: false };
      unit = await serf.observe();
      observedMs = nowMs;
      const hasEnded = expected && unit.state !== 'running';
      expected = unit.state === 'running';
      return { unit, hasEnded };
    },
  };
}

/** Start Serf, after one whose record was lost in a crash. @returns which port another program has */
async function launch(serf: SerfProcess, { settings, keys }: Wanted): Promise<FoundCondition | undefined> {
  let result = await serf.start(settings, keys);
  if (result === 'rpc' && (await endOrphan(endpointOf(settings)))) result = await serf.start(settings, keys);
  if (result === 'started') return undefined;
  return portBusy(result, result === 'rpc' ? settings.rpcPort : settings.port);
}

async function sayGoodbye(endpoint: Endpoint, log: Log): Promise<void> {
  try {
    await withSerf(endpoint, (client) => client.leave());
  } catch (error) {
    // The others will see us fail instead, and take a new address 30 to 60 s later.
    log.warning('serf could not announce its departure', { reason: (error as Error).message });
  }
}

/** Work with a connection of its own. @throws AgentError of the RPC */
export async function withSerf<T>(
  endpoint: Endpoint,
  work: (serf: SerfClient) => Promise<T>,
  connectMs?: number,
): Promise<T> {
  const client = await connectSerf(endpoint, connectMs);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

export function endpointOf({ rpcPort, rpcSecret }: Pick<SerfSettings, 'rpcPort' | 'rpcSecret'>): Endpoint {
  return { host: '127.0.0.1', port: rpcPort, authKey: rpcSecret };
}

/** A Serf that no unit knows of but that has our secret is ours: its record was lost in a crash. */
async function endOrphan(endpoint: Endpoint): Promise<boolean> {
  try {
    await withSerf(endpoint, (client) => client.leave(), ORPHAN_MS);
    return true;
  } catch {
    // Another program: the condition reports it.
    return false;
  }
}
