import { AgentError } from '../../base/errors.ts';
import { type Time, textOf } from '../roles/deadline.ts';
import type { CopyState } from './copies.ts';
import { NOTHING, type Position } from './position.ts';
import type { Generation, Packs, Store } from './store.ts';
import { createBell } from './wakeup.ts';

/** The store of a role on another node. Every call @throws an Error, after which the link is of no more use. */
export interface Link {
  recent(): Promise<readonly Position[]>;
  generations(): Promise<readonly Generation[]>;
  /** See `Store.put`. */
  put(packs: Packs): Promise<Position>;
  /** See `Store.next`. */
  next(after: Position, until: Position): Promise<Packs | undefined>;
  close(): void;
}

interface SenderDeps {
  readonly id: string;
  readonly connect: () => Promise<Link>;
  readonly store: Pick<Store, 'next' | 'has'>;
  readonly time: Time;
  readonly signal: AbortSignal;
  /** It has more, or a fault came or went. */
  readonly changed: () => void;
}

export interface Sender extends CopyState {
  /** There is something new to send. */
  readonly wake: () => void;
}

const [FIRST_MS, LONGEST_MS] = [250, 10_000];
const IDLE_MS = 30_000;

/** Keep the store of another node like ours, until the signal. */
export function startSender({ id, connect, store, time, signal, changed }: SenderDeps): Sender {
  const bell = createBell(time);
  let acked: Position = NOTHING;
  let fault: string | undefined;
  let pauseMs = FIRST_MS;

  const tell = (next: Position, why?: string) => {
    const news = acked !== next || fault !== why;
    [acked, fault] = [next, why];
    if (news) changed();
  };

  const send = async (link: Link): Promise<void> => {
    // Perhaps it has what an older holder sent last: go on from the newest that both have.
    let from = (await link.recent()).find(store.has) ?? NOTHING;
    tell(from, fault);
    while (!signal.aborted) {
      const packs = await store.next(from);
      if (packs === undefined) {
        tell(from);
        pauseMs = FIRST_MS;
        // An idle connection that is gone is noticed now, and not with the next change.
        if (!(await bell.wait(IDLE_MS, signal)) && !signal.aborted) await link.recent();
        continue;
      }
      const head = await link.put(packs);
      if (head !== packs.last) {
        throw new AgentError({
          code: 'replica.apart',
          exit: 'notDone',
          message: `it has ${head || 'nothing'} and refuses ${packs.last}`,
        });
      }
      from = head;
      tell(from);
    }
  };

  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      let link: Link | undefined;
      try {
        link = await connect();
        await send(link);
      } catch (error) {
        if (!signal.aborted) tell(acked, textOf(error));
      } finally {
        link?.close();
      }
      await time.pause(pauseMs, signal);
      pauseMs = Math.min(pauseMs * 2, LONGEST_MS);
    }
  };
  void run();

  return {
    id,
    get acked() {
      return acked;
    },
    get fault() {
      return fault;
    },
    wake: bell.ring,
  };
}
