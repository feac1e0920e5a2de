import type { Log } from '../../base/log.ts';
import { QUOTA_BYTES } from '../etcd/config.ts';
import type { EtcdClient, EtcdMember, EtcdStatus } from '../etcd/types.ts';
import { type DatabaseFacts, planCare } from './maintenance.ts';

/** Carries out the decisions of maintenance.ts. */
interface DatabaseCare {
  /** At most one step, and one look a minute while there is nothing to do. */
  pass(databases: readonly DatabaseFacts[], nowMs: number): Promise<void>;
}

const CARE_MS = 60_000;

export function createDatabaseCare(client: EtcdClient, log: Log): DatabaseCare {
  const defragmentedMs = new Map<string, number>();
  let lastCareMs = Number.NEGATIVE_INFINITY;
  return {
    async pass(databases, nowMs) {
      if (nowMs - lastCareMs < CARE_MS) return;
      lastCareMs = nowMs;
      const step = planCare({ nowMs, alarms: await client.alarms(), databases, defragmentedMs }, QUOTA_BYTES);
      if (step.kind === 'none') return;
      // More may be to do: not only in a minute.
      lastCareMs = Number.NEGATIVE_INFINITY;
      if (step.kind === 'compact') {
        await client.compact((await client.range('\0', { keysOnly: true })).revision);
        defragmentedMs.set('compacted', nowMs);
      } else if (step.kind === 'defragment') {
        defragmentedMs.set(step.memberId, nowMs);
        await client.defragment(step.endpoint);
      } else {
        await client.disarm(step.memberId, 'NOSPACE');
        defragmentedMs.clear();
      }
      log.info('maintained the database', {
        step: step.kind,
        member: 'memberId' in step ? step.memberId : '',
      });
    },
  };
}

/** The databases of the members that answered. Pure. */
export function databasesOf(
  members: readonly EtcdMember[],
  statuses: ReadonlyMap<string, EtcdStatus>,
  leader: string,
): DatabaseFacts[] {
  return members.flatMap(({ id, clientUrls: [endpoint] }) => {
    const status = statuses.get(id);
    if (status === undefined || endpoint === undefined) return [];
    const { dbSize: size, dbSizeInUse: inUse } = status;
    return [{ memberId: id, endpoint, leads: id === leader, size, inUse }];
  });
}
