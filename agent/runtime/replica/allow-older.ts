import { AgentError } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { readRecord, recordKey } from './record.ts';

/**
 * Allows the next holder of a role to start with less than the committed state: the newest generation that it can
 * reach. Valid for one start.
 *
 * @throws AgentError `role.no-state`, `role.held`; EtcdError without a quorum
 */
export async function allowOlder(client: Pick<EtcdClient, 'range' | 'txn'>, role: string): Promise<Done> {
  const { record, mod } = await readRecord(client, role);
  if (record === undefined || record.at === '') {
    throw new AgentError({
      code: 'role.no-state',
      exit: 'notDone',
      message: `no state was ever committed for the role ${JSON.stringify(role.slice(0, 40))}`,
      fix: 'list the roles: node-agent status',
    });
  }
  const key = recordKey(role);
  const { succeeded } = await client.txn({
    compare: [{ key, target: 'mod', value: mod }],
    success: [{ kind: 'put', key, value: JSON.stringify({ ...record, older: true }) }],
  });
  if (!succeeded) {
    throw new AgentError({
      code: 'role.held',
      exit: 'notDone',
      message: `the role ${role} has a working holder, which just wrote its state`,
      fix: 'no action needed; see node-agent status',
    });
  }
  const [holder] = (await client.range(KEYS.role(role))).kvs;
  return {
    done: `the next holder of ${role} starts with the newest state that it can reach`,
    note: `Generation ${record.generation} of ${record.takenAt} is discarded if no node has it.${holder === undefined ? ' A node that failed to start the role retries within 10 minutes.' : ''}`,
  };
}
