import { KEYS } from '../../base/records/keys.ts';
import type { EtcdClient, Txn, TxnResult } from '../../cluster/etcd/types.ts';
import { type Time, withDeadline } from './deadline.ts';
import { fencedTxn } from './fence.ts';
import type { SeenKey } from './lease.ts';
import type { BeatAnswer } from './role-hold-state.ts';
import type { Terms } from './terms.ts';

export interface RoleKeyDeps {
  readonly role: string;
  readonly client: Pick<EtcdClient, 'txn'>;
  readonly time: Time;
  /** Goes into the key. */
  readonly holder: { readonly id: string; readonly address?: string | undefined };
  /** Differs in each run of the agent. */
  readonly instance: string;
  readonly isoNow: () => string;
}

/** The key `roles/<role>` as its holder writes it. Every call @throws AgentError when etcd does not answer in time. */
export interface RoleKey {
  /** @param silent to be removed first: its holder has stopped, unless there was a beat meanwhile */
  create(silent: SeenKey | undefined): Promise<{ fence: string | undefined; sentMs: number }>;
  /**
   * Write a beat over the previous one. A late beat fails, so that it never restores an older lease. It also fails
   * after one whose answer was lost.
   *
   * @param mod revision of the last write that is known
   */
  beat(fence: string, mod: string): Promise<BeatAnswer>;
  /** ISO 8601: when the hold began. */
  since: string;
  remove(fence: string): Promise<unknown>;
  /** Whether this run of the agent created it. */
  isOurs(key: SeenKey): boolean;
}

export function createRoleKey(deps: RoleKeyDeps, terms: () => Terms): RoleKey {
  const { role, client, time, holder, instance, isoNow } = deps;
  const key = KEYS.role(role);
  let [since, attempts, beat] = ['', 0, 0];
  const put = () => {
    const [attempt, lease] = [`${instance}.${attempts}`, terms().toldMs / 1000];
    return { kind: 'put', key, value: JSON.stringify({ ...holder, since, attempt, lease, beat }) } as const;
  };
  const bounded = <T>(call: Promise<T>): Promise<T> => withDeadline(call, terms().timing.callMs, time);
  const txn = (what: Txn) => bounded(client.txn(what));
  return {
    get since() {
      return since;
    },
    set since(time) {
      since = time;
    },
    async create(silent) {
      if (silent !== undefined) {
        const compare = [{ key, target: 'mod', value: silent.modRevision }] as const;
        await txn({ compare, success: [{ kind: 'delete', key }] });
      }
      [since, attempts, beat] = [isoNow(), attempts + 1, 0];
      const sentMs = time.nowMs();
      const compare = [{ key, target: 'create', value: '0' }] as const;
      const { succeeded, revision } = await txn({ compare, success: [put()] });
      return { fence: succeeded ? revision : undefined, sentMs };
    },
    async beat(fence, mod) {
      beat += 1;
      const more = {
        compare: [{ key, target: 'mod', value: mod }],
        failure: [{ kind: 'range', key }],
      } as const;
      const answer = await bounded(fencedTxn(client, role, fence, [put()], more));
      return { isWritten: answer.succeeded, mod: answer.succeeded ? answer.revision : modOf(answer, fence) };
    },
    remove: (fence) => bounded(fencedTxn(client, role, fence, [{ kind: 'delete', key }])),
    isOurs: ({ attempt }) => attempt?.startsWith(`${instance}.`) === true,
  };
}

/** The revision of the key that a failed beat found, if it is still the holder's own. */
function modOf({ responses }: TxnResult, fence: string): string | undefined {
  const [response] = responses;
  const kv = response?.kind === 'range' ? response.kvs[0] : undefined;
  return kv !== undefined && kv.createRevision === fence ? kv.modRevision : undefined;
}
