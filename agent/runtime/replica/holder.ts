import { AgentError, isExpected } from '../../base/errors.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { settled, type Time, textOf, withDeadline } from '../roles/deadline.ts';
import { createCommits } from './commits.ts';
import { type CopyState, holds } from './copies.ts';
import { createLine } from './generations.ts';
import { planHolder } from './plan.ts';
import type { Position } from './position.ts';
import { type CommitRecord, joinCopies, type SeenRecord } from './record.ts';
import type { Link } from './sender.ts';
import { createSenders } from './senders.ts';
import type { Behind, Source } from './source.ts';
import type { Store } from './store.ts';
import type { Tree } from './tree.ts';
import { createBell } from './wakeup.ts';

interface HolderDeps {
  readonly role: string;
  readonly me: string;
  /** See `epochFrom`. */
  readonly epoch: string;
  readonly store: Store;
  readonly source: Source;
  /** The committed state, if the store has it; otherwise an empty tree. */
  readonly begin: { readonly tree: Tree; readonly seen: SeenRecord & { readonly record: CommitRecord } };
  readonly client: Pick<EtcdClient, 'txn' | 'range'>;
  readonly connect: (id: string) => Promise<Link>;
  /** Who is to have a copy now, given who has one and who makes trouble. */
  readonly choose: (current: readonly string[], troubled: ReadonlySet<string>) => readonly string[];
  readonly facts: () => Promise<Readonly<Record<string, string>>>;
  readonly time: Time;
  readonly isoNow: () => string;
}

export interface HolderState {
  readonly record: CommitRecord;
  /** ISO 8601, when the record was written; absent before this holder wrote one. */
  readonly committedAt?: string | undefined;
  readonly copies: readonly CopyState[];
  /** How long no other node has had the last committed state; 0 when one has. */
  readonly aloneMs: number;
  readonly lagMs: number;
  readonly lagBytes: number;
  /** Why no generation can be taken. */
  readonly fault?: string | undefined;
}

export interface Holder {
  state(): HolderState;
  /**
   * The units have stopped: keep what they left, as the last generation of this holder.
   *
   * @param clean they stopped in order
   * @returns whether it was committed in time
   */
  finish(clean: boolean, deadlineMs: number): Promise<boolean>;
  /**
   * End between two generations, while the units go on: the next holder has the same epoch, and must find no pack beyond
   * the record.
   *
   * @returns false when that took too long; {@link finish} may follow
   */
  handOver(deadlineMs: number): Promise<boolean>;
  /** At once: after it settles, nothing new is written; writes under way may still arrive. */
  end(): Promise<void>;
}

/** After a generation that could not be kept. */
const RETRY_MS = 500;

/** Take a generation of the folder after each change, and see to it that others have it, until the end. */
export function startHolder(deps: HolderDeps): Holder {
  const { me, epoch, store, source, time } = deps;
  const stop = new AbortController();
  const { signal } = stop;
  const bell = createBell(time);
  const senders = createSenders({ ...deps, signal, bell });
  const line = createLine(deps);
  let togetherMs = time.nowMs();
  let takenMs = Number.NEGATIVE_INFINITY;
  let underWay: Behind | undefined;
  let fault: string | undefined;
  let finishing = false;
  const commits = createCommits({ ...deps, signal, refused: (why) => (fault = why) });

  const copiesOf = (at: Position) =>
    [me, ...senders.copies().flatMap(({ id, acked }) => (holds(acked, at) ? [id] : []))].sort();

  const take = async (isFinal: boolean, clean: boolean): Promise<void> => {
    underWay = source.behind();
    takenMs = time.nowMs();
    const before = line.last;
    const always = isFinal || commits.record.at === '';
    const generation = await line.take({ isFinal, clean, always });
    if (generation === undefined) return;
    await senders.spread(before, line.last);
    if (!signal.aborted) await commits.commit({ ...generation, epoch, copies: copiesOf(line.last) });
  };

  const next = async (): Promise<void> => {
    const { record, committedMs } = commits;
    const nowMs = time.nowMs();
    const copies = copiesOf(record.at);
    if (copies.length > 1) togetherMs = nowMs;
    /** They have it since it was committed. */
    const more = copies.filter((id) => !record.copies.includes(id));
    const observation = { isFirst: record.at === '', dueMs: source.dueMs(), takenMs, committedMs };
    const step = planHolder({ ...observation, hasNewCopies: more.length > 0 }, nowMs);
    if (step.act === 'take') {
      await take(false, false);
      // Files that are in memory are read without a pause: whatever is due at once, others have their turn.
      await time.pause(1, signal);
    } else if (step.act === 'record') {
      await commits.commit({ ...record, copies: joinCopies(record.copies, more) });
    } else await bell.wait(step.ms, signal);
  };

  const loop = async (): Promise<void> => {
    while (!signal.aborted && !finishing) {
      senders.renew();
      try {
        await next();
        fault = undefined;
        void store.compact();
      } catch (error) {
        if (isExpected(error, 'replica.lost', 'replica.older')) stop.abort();
        if (isExpected(error, 'replica.apart')) line.beginAnew();
        fault = textOf(error);
        await time.pause(RETRY_MS, signal);
      } finally {
        underWay = undefined;
      }
    }
  };
  source.watch(bell.ring);
  const running = loop();
  const endLoop = () => {
    finishing = true;
    bell.ring();
    return running;
  };

  return {
    state: () => ({
      record: commits.record,
      committedAt: commits.committedAt,
      copies: senders.copies(),
      aloneMs: time.nowMs() - togetherMs,
      ...lagOf([underWay, source.behind()], time.nowMs()),
      fault,
    }),
    async finish(clean, deadlineMs) {
      // The last events of the folder are heard once the loop has turned.
      const work = endLoop()
        .then(() => time.pause(1))
        .then(() => take(true, clean));
      try {
        await withDeadline(work, deadlineMs, time);
        return !signal.aborted;
      } catch (error) {
        if (!(error instanceof AgentError)) throw error;
        return false;
      } finally {
        stop.abort();
        source.close();
      }
    },
    async handOver(deadlineMs) {
      const hasEnded = await settled(withDeadline(endLoop(), deadlineMs, time));
      return hasEnded && !signal.aborted && commits.record.at === line.last;
    },
    async end() {
      stop.abort();
      source.close();
      await running;
    },
  };
}

/** What is not committed yet. Pure. */
function lagOf(
  parts: readonly (Behind | undefined)[],
  nowMs: number,
): Pick<HolderState, 'lagMs' | 'lagBytes'> {
  const behind = parts.filter((part) => part !== undefined);
  const sinceMs = Math.min(nowMs, ...behind.map((part) => part.sinceMs));
  return { lagMs: nowMs - sinceMs, lagBytes: behind.reduce((sum, { bytes }) => sum + bytes, 0) };
}
