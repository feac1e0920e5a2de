import { isDeepStrictEqual } from 'node:util';
import { KEYS } from '../../base/records/keys.ts';
import type { ReplicaState } from '../../cluster/engine/resources.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import type { RoleReport } from '../../cluster/registry/registry.ts';
import { fencedTxn } from './fence.ts';

/** Writes the changed reports of a role; a former holder writes nothing. */
export function createReporting(client: Pick<EtcdClient, 'txn'>, role: string) {
  let last: RoleReport | undefined;
  /** @throws AgentError when etcd does not answer: the next report comes soon */
  return async (report: RoleReport): Promise<void> => {
    if (isDeepStrictEqual(last, report)) return;
    const value = JSON.stringify(report);
    await fencedTxn(client, role, report.fence, [{ kind: 'put', key: KEYS.report(role), value }]);
    last = report;
  };
}

type Report = Omit<RoleReport, 'fence'>;

/** Add how far the copies of its state are behind. In whole seconds, so that a report rarely changes for it. Pure. */
export function withLag(report: Report, replica: ReplicaState | undefined): Report {
  if (replica === undefined) return report;
  return { ...report, numbers: { ...report.numbers, lag_seconds: Math.floor(replica.lagSeconds) } };
}
