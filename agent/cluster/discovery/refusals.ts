import type { Log } from '../../base/log.ts';
import { wallTimes } from '../../base/wall-time.ts';
import { refusalWords } from './version-mismatch.ts';

/** A peer that was refused, or that refused us. For status; it does not affect the readiness of the node. */
export interface Refusal {
  readonly address: string;
  /** Stable: `other-key`, `replayed`, `altered`, `malformed`, `newer`, `oversized`, `evicted`, `duplicate`. */
  readonly code: string;
  readonly reason: string;
  readonly times: number;
  /** ISO 8601, by the clock as it is set at the time of the request. */
  readonly first: string;
  readonly last: string;
}

interface Kept extends Omit<Refusal, 'first' | 'last'> {
  /** Monotonic, as all times here. */
  readonly firstMs: number;
  readonly lastMs: number;
  readonly loggedMs: number;
}

export interface Refusals {
  /** Take note, and log it at most once per peer, code and minute. */
  record(address: string, code: string, reason: string): void;
  /** The latest first. */
  list(): readonly Refusal[];
}

interface RefusalDeps {
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
  readonly wallClock: () => Date;
  /** A peer is refused for the first time, or for another reason. */
  readonly onNew?: (() => void) | undefined;
}

const MOST_PEERS = 256;
const MINUTE_MS = 60_000;
/** Sender addresses can be forged: without this the log could be filled from the LAN. */
const LINES_A_MINUTE = 60;

/** Remembers who was refused: at most 256 pairs of peer and code, the latest. */
export function createRefusals({ log, now, wallClock, onNew }: RefusalDeps): Refusals {
  const known = new Map<string, Kept>();
  let minuteMs = Number.NEGATIVE_INFINITY;
  let lines = 0;
  const mayLog = (): boolean => {
    if (now() - minuteMs >= MINUTE_MS) {
      minuteMs = now();
      lines = 0;
    }
    lines += 1;
    if (lines === LINES_A_MINUTE) log.warning('too many refused peers; no more are logged this minute');
    return lines < LINES_A_MINUTE;
  };
  return {
    record(address, code, reason) {
      const key = `${address} ${code}`;
      const before = known.get(key);
      const due = before === undefined || now() - before.loggedMs >= MINUTE_MS;
      const logged = due && mayLog();
      if (logged) log.warning(refusalWords({ code, reason }), { peer: address });
      // Deleted and set again, so that the order of the map is that of the last refusals.
      known.delete(key);
      known.set(key, {
        address,
        code,
        reason,
        times: (before?.times ?? 0) + 1,
        firstMs: before?.firstMs ?? now(),
        lastMs: now(),
        loggedMs: logged ? now() : (before?.loggedMs ?? Number.NEGATIVE_INFINITY),
      });
      const [oldest] = known.keys();
      if (known.size > MOST_PEERS && oldest !== undefined) known.delete(oldest);
      if (before === undefined) onNew?.();
    },
    list: () => {
      const iso = wallTimes(now(), wallClock());
      return [...known.values()].reverse().map(({ loggedMs: _, firstMs, lastMs, ...refusal }) => ({
        ...refusal,
        first: iso(firstMs),
        last: iso(lastMs),
      }));
    },
  };
}
