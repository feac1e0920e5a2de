import type { z } from 'zod';
import { AgentError, expected } from '../../base/errors.ts';
import { KEYS } from '../../base/records/keys.ts';
import {
  ACCOUNT_IDS,
  accountRecord,
  groupRecord,
  nextAccountId,
  parseValue,
  VALUE_LIMIT,
} from '../../base/records/records.ts';
import { changeValue } from '../etcd/change.ts';
import type { EtcdClient, Txn } from '../etcd/types.ts';
import { unknownAccount } from './names.ts';
import { SYSTEM_GROUPS } from './system-groups.ts';

type AccountRecord = z.infer<typeof accountRecord>;

/** Many operators at once, or a script that adds a course: each attempt sees what the others did. */
const ATTEMPTS = 30;

/** The accounts and groups in etcd. Everything here @throws AgentError `account.`; EtcdError without a quorum */
export function createAccountStore(etcd: Pick<EtcdClient, 'range' | 'txn'>) {
  const read = async (key: string) => (await etcd.range(key)).kvs[0];

  /**
   * Claims a name for an account or a group, and the next id.
   *
   * @param more what the same transaction requires and writes
   * @returns the id
   */
  const create = async (
    key: string,
    name: string,
    recordOf: (id: number) => object,
    more: Txn = { compare: [], success: [] },
  ): Promise<number> => {
    const keys = [KEYS.account(name), KEYS.group(name)];
    for (let tried = 0; tried < ATTEMPTS; tried += 1) {
      if ((await Promise.all(keys.map(read))).some((kv) => kv !== undefined)) throw exists(name);
      const last = await read(KEYS.nextAccountId);
      const id = last === undefined ? ACCOUNT_IDS.first : parseValue(nextAccountId, last.value);
      if (id === undefined || id > ACCOUNT_IDS.last) throw noIds(last?.value);
      const { succeeded } = await etcd.txn({
        compare: [
          ...more.compare,
          ...keys.map((taken) => ({ key: taken, target: 'create', value: '0' }) as const),
          { key: KEYS.nextAccountId, target: 'mod', value: last?.modRevision ?? '0' },
        ],
        success: [
          { kind: 'put', key, value: valueFor(name, recordOf(id)) },
          { kind: 'put', key: KEYS.nextAccountId, value: String(id + 1) },
          ...more.success,
        ],
      });
      if (succeeded) return id;
    }
    throw busy(name);
  };

  return {
    add: (name: string, account: Omit<AccountRecord, 'id'>) =>
      create(KEYS.account(name), name, (id) => ({ id, ...account })),

    /**
     * An account of the settings, unless there ever was one of this name: a key that nobody removes says so.
     *
     * @returns its id if it was created
     */
    async addOnce(name: string, account: Omit<AccountRecord, 'id'>): Promise<number | undefined> {
      const key = KEYS.firstAccount(name);
      if ((await read(key)) !== undefined) return undefined;
      const once: Txn = {
        compare: [{ key, target: 'create', value: '0' }],
        success: [{ kind: 'put', key, value: '{}' }],
      };
      try {
        return await create(KEYS.account(name), name, (id) => ({ id, ...account }), once);
      } catch (error) {
        expected(error, 'account.exists');
        await etcd.txn(once);
        return undefined;
      }
    },

    addGroup: (name: string) => create(KEYS.group(name), name, (id) => ({ id })),

    async find(name: string): Promise<AccountRecord> {
      const found = await read(KEYS.account(name));
      const record = found && parseValue(accountRecord, found.value);
      if (record === undefined) throw unknownAccount(name);
      return record;
    },

    async findGroup(name: string): Promise<number | undefined> {
      const system = SYSTEM_GROUPS.find((group) => group.name === name);
      if (system !== undefined) return system.id;
      const found = await read(KEYS.group(name));
      return found && parseValue(groupRecord, found.value)?.id;
    },

    /** @param change what it returns is written; it may be called again */
    async edit(name: string, change: (record: AccountRecord) => AccountRecord): Promise<void> {
      const next = (value: string | undefined) => {
        const record = value === undefined ? undefined : parseValue(accountRecord, value);
        if (record === undefined) throw unknownAccount(name);
        return valueFor(name, change(record));
      };
      if (!(await changeValue(etcd, KEYS.account(name), next, ATTEMPTS))) throw busy(name);
    },

    async remove(name: string): Promise<void> {
      await etcd.txn({ compare: [], success: [{ kind: 'delete', key: KEYS.account(name) }] });
    },

    async removeGroup(name: string): Promise<void> {
      await etcd.txn({ compare: [], success: [{ kind: 'delete', key: KEYS.group(name) }] });
    },
  };
}

function valueFor(name: string, record: object): string {
  const value = JSON.stringify(record);
  if (Buffer.byteLength(value) <= VALUE_LIMIT) return value;
  throw new AgentError({
    code: 'account.too-large',
    exit: 'usage',
    message: `${name} has too many SSH keys or groups: at most ${VALUE_LIMIT / 1024} KiB in total`,
    fix: `list the keys with node-agent user show ${name}, then run node-agent user key remove ${name} KEY`,
  });
}

function exists(name: string): AgentError {
  return new AgentError({
    code: 'account.exists',
    exit: 'usage',
    message: `the account or group ${name} already exists`,
    fix: 'use another name; see node-agent user list and node-agent user group list',
  });
}

function noIds(last: string | undefined): AgentError {
  return new AgentError({
    code: 'account.no-ids',
    exit: 'notDone',
    message: `no ids left: all from ${ACCOUNT_IDS.first} to ${ACCOUNT_IDS.last} were used, and ids are never reused`,
    evidence: `next id: ${last?.slice(0, 80)}`,
  });
}

function busy(name: string): AgentError {
  return new AgentError({
    code: 'account.busy',
    exit: 'notDone',
    message: `cannot change ${name}: concurrent changes to accounts conflicted with all ${ATTEMPTS} attempts`,
    fix: 'retry',
  });
}
