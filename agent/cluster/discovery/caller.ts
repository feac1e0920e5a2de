import type { Log } from '../../base/log.ts';
import { type Attempts, afterCall, type Call, type CallInputs, callKey, planCalls } from './calls.ts';

interface CallerDeps {
  /** Call a node. @returns what came of it */
  readonly exchange: (target: Call) => Promise<CallResult>;
  /** A call has ended. */
  readonly ended: () => void;
  readonly log: Log;
  /** Monotonic ms. */
  readonly now: () => number;
  /** In [0, 1), to spread load. */
  readonly random: () => number;
}

export type CallResult = Parameters<typeof afterCall>[1];

/** Calls nodes in the background, and remembers what came of it. */
interface Caller {
  /** @returns ms until the next call is due */
  callDue(situation: Omit<CallInputs, 'attempts' | 'running' | 'nowMs' | 'wantedSince'>): number;
}

const FORGOTTEN_MS = 600_000;

export function createCaller({ exchange, ended, log, now, random }: CallerDeps): Caller {
  const attempts = new Map<string, Attempts>();
  const running = new Set<string>();
  let wantedSince: CallInputs['wantedSince'];

  async function call(target: Call): Promise<void> {
    const key = callKey(target);
    running.add(key);
    let result: CallResult = 'failed';
    try {
      result = await exchange(target);
    } catch (error) {
      log.error('card request failed', { reason: String(error) });
    }
    running.delete(key);
    attempts.set(key, afterCall(attempts.get(key), result, now(), random(), target.hash));
    ended();
  }

  return {
    callDue(situation) {
      const nowMs = now();
      const { calls, againMs, ...plan } = planCalls({ ...situation, attempts, running, nowMs, wantedSince });
      wantedSince = plan.wantedSince;
      for (const target of calls) void call(target);
      for (const [key, { nextMs }] of attempts) if (nowMs - nextMs > FORGOTTEN_MS) attempts.delete(key);
      return againMs;
    },
  };
}
