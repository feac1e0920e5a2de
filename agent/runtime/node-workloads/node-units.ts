import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { UnitState, Units } from '../../cluster/engine/units.ts';
import type { NodeUnit, NodeWorkload } from '../contract/workload.ts';
import { changesOf, NEVER_SEEN, notStarted, type Watched, watched } from './every-plan.ts';
import { loadStarted, type Started } from './started.ts';

interface NodeUnitsDeps {
  readonly units: Units;
  readonly started: Started;
  readonly log: Log;
  /** Monotonic. */
  readonly nowMs: () => number;
  /** False from the moment at which nothing may be started any more. */
  readonly mayStart: () => boolean;
}

/** The programs of workloads that run on every node, as this agent knows them. */
export interface NodeUnits {
  /** Apply the wanted units. A failure is no error here: see {@link of}. @throws AgentError `unit.stop` */
  bring(workload: NodeWorkload, wanted: readonly NodeUnit[], prepare: () => Promise<void>): Promise<void>;
  /** See which of them still run, and leave them as they are. */
  look(workload: string): Promise<void>;
  /** As of the last look, in the order in which they were started. */
  of(workload: string): readonly Watched[];
  /**
   * Stop them, the last one first.
   *
   * @param cleanUp run to its end after that
   * @throws AgentError `unit.stop`
   */
  end(workload: string, stopMs: number, cleanUp?: NodeUnit): Promise<void>;
}

export const STOP_MS = 5_000;
const [CLEAN_UP_MS, LOOK_MS] = [60_000, 100];

export function createNodeUnits({ units, started, log, nowMs, mayStart }: NodeUnitsDeps): NodeUnits {
  const watches = new Map<string, Watched>();
  const watchOf = (name: string) => watches.get(name) ?? NEVER_SEEN;

  async function observe(workload: string, more: readonly NodeUnit['name'][] = []) {
    const known = started.of(workload);
    const seen = new Map<string, UnitState>();
    for (const name of new Set([...known, ...more])) {
      const state = await units.observe(name);
      seen.set(name, state);
      // A unit that the last agent started and that has exited was not stopped on purpose.
      const before = watches.get(name) ?? { ...NEVER_SEEN, up: known.includes(name) };
      const after = watched(before, name, state, nowMs());
      if (before.up && !after.up) log.warning('a program exited', { workload, reason: after.fault?.reason });
      watches.set(name, after);
    }
    return seen;
  }

  return {
    async bring({ name: workload, stopMs = STOP_MS }, wanted, prepare) {
      const names = wanted.map(({ name }) => name);
      const before = started.of(workload);
      const seen = await observe(workload, names);
      const { stop, start } = changesOf(wanted, before, seen, watches, nowMs());
      for (const name of stop) {
        await units.stop(name, stopMs);
        watches.set(name, { ...watchOf(name), up: false });
      }
      if (names.join() !== before.join()) await started.put(workload, names);
      let [at] = start;
      if (at === undefined) return;
      try {
        await prepare();
        for (at of start) {
          if (!mayStart()) return;
          await units.start(at);
          watches.set(at.name, { ...watchOf(at.name), up: true });
          log.info('started', { workload, unit: at.name });
        }
      } catch (error) {
        watches.set(at.name, notStarted(watchOf(at.name), at.name, error, nowMs()));
      }
    },
    look: async (workload) => void (await observe(workload)),
    of: (workload) => started.of(workload).map(watchOf),
    async end(workload, stopMs, cleanUp) {
      const names = [...started.of(workload)].reverse();
      for (const name of names) {
        await units.stop(name, stopMs);
        watches.delete(name);
      }
      if (names.length === 0) return;
      if (cleanUp !== undefined) await runToEnd(units, cleanUp);
      await started.put(workload, []);
      log.info('stopped', { workload });
    },
  };
}

/** It is retried with the next end when it fails: nothing depends on it. */
async function runToEnd(units: Pick<Units, 'start' | 'stop' | 'observe'>, unit: NodeUnit): Promise<void> {
  const untilMs = clock.monotonicMs() + CLEAN_UP_MS;
  await units.start(unit);
  while ((await units.observe(unit.name)).state === 'running' && clock.monotonicMs() < untilMs) {
    await clock.pause(LOOK_MS);
  }
  await units.stop(unit.name, 0);
}

/**
 * For a reset: stop all that were started, the last one first, and leave nothing of any workload. Those that were stopped
 * before, as the node left its cluster, still have their data.
 *
 * @param workloads those that this machine has the programs of
 * @throws AgentError `unit.stop`, `unit.start`; the rest may still be there
 */
export async function forgetAll(
  { paths, units, log }: Pick<NodeUnitsDeps, 'units' | 'log'> & { readonly paths: Paths },
  workloads: readonly Pick<NodeWorkload, 'name' | 'stopMs' | 'cleanUp'>[],
): Promise<void> {
  const started = await loadStarted(paths);
  const programs = createNodeUnits({ units, started, log, nowMs: clock.monotonicMs, mayStart: () => false });
  for (const name of [...started.workloads()].reverse()) {
    await programs.end(name, workloads.find((it) => it.name === name)?.stopMs ?? STOP_MS);
  }
  const cleaners = workloads.flatMap(({ cleanUp }) => cleanUp?.(paths, 'forget') ?? []);
  for (const cleaner of new Map(cleaners.map((unit) => [unit.name, unit])).values()) {
    await runToEnd(units, cleaner);
  }
}
