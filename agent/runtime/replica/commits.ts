import { isExpected } from '../../base/errors.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { type Time, textOf } from '../roles/deadline.ts';
import { type CommitRecord, readRecord, type SeenRecord, writeRecord } from './record.ts';

interface CommitsDeps {
  readonly role: string;
  readonly client: Pick<EtcdClient, 'txn' | 'range'>;
  readonly begin: { readonly seen: SeenRecord & { readonly record: CommitRecord } };
  readonly time: Time;
  readonly isoNow: () => string;
  readonly signal: AbortSignal;
  /** It is retried. */
  readonly refused: (why: string) => void;
}

/** The record in etcd, as its holder writes it. */
interface Commits {
  readonly record: CommitRecord;
  /** ISO 8601; absent before this holder wrote one. */
  readonly committedAt: string | undefined;
  readonly committedMs: number;
  /** Until etcd accepts it, or the signal. @throws AgentError `replica.lost` when another node has the role */
  commit(next: CommitRecord): Promise<void>;
}

const RETRY_MS = 500;

export function createCommits({ role, client, time, signal, ...deps }: CommitsDeps): Commits {
  let { record, mod } = deps.begin.seen;
  let committedAt: string | undefined;
  let committedMs = Number.NEGATIVE_INFINITY;
  return {
    get record() {
      return record;
    },
    get committedAt() {
      return committedAt;
    },
    get committedMs() {
      return committedMs;
    },
    async commit(next) {
      while (!signal.aborted) {
        try {
          const written = await writeRecord(client, role, next, mod);
          if (written !== undefined) {
            [record, mod, committedAt, committedMs] = [next, written, deps.isoNow(), time.nowMs()];
            return;
          }
          // Ours of before, whose answer was lost.
          ({ mod } = await readRecord(client, role));
        } catch (error) {
          if (isExpected(error, 'replica.')) throw error;
          deps.refused(`etcd does not accept the record: ${textOf(error)}`);
          await time.pause(RETRY_MS, signal);
        }
      }
    },
  };
}
