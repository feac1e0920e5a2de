import * as path from 'node:path';
import { clock, diskProbe } from '../../base/host.ts';
import type { Lateness } from './choose.ts';

/** Measures how late things happen on this machine. */
export interface Measure {
  /**
   * Undefined until there is enough to say something.
   *
   * @param others the other voters, by id
   */
  now(others: readonly string[]): Lateness | undefined;
  /** Look at the disk; never throws: one that cannot be written to has a condition of its own. */
  probeDisk(): Promise<void>;
  /** Whether the disk should be looked at again soon. */
  lacksProbes(): boolean;
  /** A question to another voter took this long; undefined when it was not answered. */
  noteRoundTrip(id: string, ms: number | undefined): void;
  close(): void;
}

const TICK_MS = 1_000;
/** A minute of ticks. */
const TICKS = 60;
/** Two minutes, of the disk and of each other voter. */
const PROBES = 12;
const [ENOUGH_TICKS, ENOUGH_PROBES] = [5, 2];
/** Loading the program keeps it busy, and says nothing of what follows. */
const STARTING_MS = 5_000;

export function createMeasure(folder: string): Measure {
  const startedMs = clock.monotonicMs();
  const scheduling: number[] = [];
  const disk: number[] = [];
  const network = new Map<string, number[]>();
  let dueMs = startedMs + clock.coalesced(TICK_MS, startedMs);
  const stop = clock.aboutEvery(TICK_MS, () => {
    const nowMs = clock.monotonicMs();
    if (nowMs - startedMs > STARTING_MS) keep(scheduling, Math.max(0, nowMs - dueMs), TICKS);
    dueMs = nowMs + clock.coalesced(TICK_MS, nowMs);
  });
  return {
    now(others) {
      if (scheduling.length < ENOUGH_TICKS || disk.length < ENOUGH_PROBES) return undefined;
      return {
        schedulingMs: quantile(scheduling, 0.95),
        diskMs: butForOne(disk),
        networkMs: majorityMs(
          others.length,
          [...network].filter(([id]) => others.includes(id)).map(([, list]) => quantile(list, 0.9)),
        ),
      };
    },
    async probeDisk() {
      const ms = await diskProbe.syncMs(path.join(folder, 'sync-probe')).catch(() => undefined);
      if (ms !== undefined) keep(disk, ms, PROBES);
    },
    lacksProbes: () => disk.length < ENOUGH_PROBES,
    noteRoundTrip(id, ms) {
      if (ms === undefined) return void network.delete(id);
      const list = network.get(id) ?? [];
      network.set(id, list);
      keep(list, ms, PROBES);
    },
    close: stop,
  };
}

function keep(list: number[], value: number, most: number): void {
  list.push(value);
  if (list.length > most) list.shift();
}

/**
 * How long this voter waits for a majority, itself included: a voter with a loose cable delays only itself. Pure.
 *
 * @param others how many other voters there are
 * @param answeredMs of those of them that answer
 * @returns undefined when none does
 */
export function majorityMs(others: number, answeredMs: readonly number[]): number | undefined {
  const needed = Math.ceil(others / 2);
  const sorted = answeredMs.toSorted((a, b) => a - b);
  return sorted[Math.min(needed, sorted.length) - 1];
}

/** The greatest value but one: a single stall, as when a machine starts, says nothing of its disk. Pure. */
export function butForOne(list: readonly number[]): number {
  return list.toSorted((a, b) => b - a)[1] ?? 0;
}

/** The value below which this share of the list lies. Pure. */
export function quantile(list: readonly number[], share: number): number {
  const sorted = list.toSorted((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
}
