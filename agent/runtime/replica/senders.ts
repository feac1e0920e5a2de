import type { Time } from '../roles/deadline.ts';
import { type CopyState, holds, isEnough, PATIENCE_MS } from './copies.ts';
import type { Position } from './position.ts';
import { type Link, type Sender, startSender } from './sender.ts';
import type { Store } from './store.ts';
import type { Bell } from './wakeup.ts';

interface SendersDeps {
  readonly store: Pick<Store, 'next' | 'has'>;
  readonly connect: (id: string) => Promise<Link>;
  /** Who is to have a copy now, given who has one and who makes trouble. */
  readonly choose: (current: readonly string[], troubled: ReadonlySet<string>) => readonly string[];
  readonly time: Time;
  readonly signal: AbortSignal;
  /** Rung when one of them has more, or a fault came or went. */
  readonly bell: Bell;
}

/** Those to whom a holder sends its generations. */
interface Senders {
  copies(): readonly CopyState[];
  /** Choose again, and keep the connections to nodes that stay. */
  renew(): void;
  /**
   * Send what is new, until the signal or until enough nodes have it; see `isEnough`.
   *
   * @param before the pack before it: who has that one, or has just been chosen, will have this one soon
   */
  spread(before: Position, at: Position): Promise<void>;
}

/** A node with a fault for this long is left for another one, if there is one. */
const TROUBLE_MS = 30_000;
const FORGIVE_MS = 600_000;

interface Kept {
  readonly sender: Sender;
  readonly sinceMs: number;
  readonly stop: AbortController;
  faultMs?: number | undefined;
}

export function createSenders({ store, connect, choose, time, signal, bell }: SendersDeps): Senders {
  const kept = new Map<string, Kept>();
  const troubledUntil = new Map<string, number>();
  const copies = () => [...kept.values()].map(({ sender }) => sender);

  const start = (id: string): void => {
    const stop = new AbortController();
    const sender = startSender({
      ...{ id, store, time, changed: bell.ring },
      connect: () => connect(id),
      signal: AbortSignal.any([signal, stop.signal]),
    });
    kept.set(id, { sender, stop, sinceMs: time.nowMs() });
  };

  return {
    copies,
    renew() {
      const nowMs = time.nowMs();
      for (const [id, one] of kept) {
        one.faultMs = one.sender.fault === undefined ? undefined : (one.faultMs ?? nowMs);
        if (nowMs - (one.faultMs ?? nowMs) >= TROUBLE_MS) troubledUntil.set(id, nowMs + FORGIVE_MS);
      }
      for (const [id, untilMs] of troubledUntil) if (untilMs <= nowMs) troubledUntil.delete(id);
      const chosen = choose([...kept.keys()], new Set(troubledUntil.keys()));
      for (const [id, { stop }] of kept) {
        if (chosen.includes(id)) continue;
        stop.abort();
        kept.delete(id);
      }
      for (const id of chosen) if (!kept.has(id)) start(id);
    },
    async spread(before, at) {
      const startMs = time.nowMs();
      const ageMs = () => time.nowMs() - startMs;
      const soon = [...kept.values()].filter(
        ({ sender, sinceMs }) => holds(sender.acked, before) || startMs - sinceMs < PATIENCE_MS,
      );
      const ids = new Set(soon.map(({ sender }) => sender.id));
      for (const { sender } of kept.values()) sender.wake();
      while (!signal.aborted && !isEnough(copies(), ids, at, ageMs())) {
        await bell.wait(PATIENCE_MS - ageMs(), signal);
      }
    },
  };
}
