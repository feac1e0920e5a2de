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
import { readRegistry } from '../registry/read.ts';
import type { Accounts } from '../registry/registry.ts';
import { type ChosenIds, gidOf, requireFreeForAccount, requireFreeForGroup } from './ids.ts';
import { unknownAccount } from './names.ts';
import { SYSTEM_GROUPS } from './system-groups.ts';

export type AccountRecord = z.infer<typeof accountRecord>;
export type AccountStore = ReturnType<typeof createAccountStore>;
type NewAccount = Omit<AccountRecord, 'id' | 'gid'>;
type Etcd = Pick<EtcdClient, 'range' | 'txn'>;
type Known = Pick<Accounts, 'users' | 'groups'>;

interface Creation {
  readonly key: string;
  readonly name: string;
  readonly recordOf: (id: number) => object;
  /** The next free one when absent. */
  readonly id?: number | undefined;
  /** Ids that the operator chose. */
  readonly chosen?: readonly number[];
  /** @throws when it conflicts with what there is */
  readonly check?: (known: Known) => void;
  /** What the same transaction requires and writes. */
  readonly more?: Txn;
}

/** Many operators at once, or a script that adds a course: each attempt sees what the others did. */
const ATTEMPTS = 30;

/** The accounts and groups in etcd. Everything here @throws AgentError `account.`; EtcdError without a quorum */
export function createAccountStore(etcd: Etcd) {
  const read = (key: string) => readKey(etcd, key);
  const marked = marking(etcd);
  const create = (creation: Creation) => claim(marked, creation);

  /** @param change what it returns is written; it may be called again */
  const edit = async (name: string, change: (record: AccountRecord) => AccountRecord): Promise<void> => {
    const next = (value: string | undefined) => {
      const record = value === undefined ? undefined : parseValue(accountRecord, value);
      if (record === undefined) throw unknownAccount(name);
      return valueFor(name, change(record));
    };
    if (!(await changeValue(marked, KEYS.account(name), next, ATTEMPTS))) throw busy(name);
  };

  const remove = async (key: string): Promise<void> => {
    await marked.txn({ compare: [], success: [{ kind: 'delete', key }] });
  };

  return {
    edit,
    remove: (name: string) => remove(KEYS.account(name)),
    removeGroup: (name: string) => remove(KEYS.group(name)),

    withPrimaryGroup: async (gid: number) =>
      (await knownIn(etcd)).users.filter((user) => gidOf(user) === gid).map(({ name }) => name),

    /** Of the last change. */
    revision: async () => (await read(KEYS.accountsChanged))?.modRevision ?? '0',

    add: (name: string, account: NewAccount, { uid, gid }: ChosenIds = {}) =>
      create({
        ...{ key: KEYS.account(name), name, id: uid },
        recordOf: (id) => ({ id, ...(gid === undefined || gid === id ? {} : { gid }), ...account }),
        chosen: [uid, gid].filter((id) => id !== undefined),
        ...(uid === undefined ? {} : { check: (known) => requireFreeForAccount({ uid, gid }, known) }),
      }),

    /**
     * An account of the settings, unless there ever was one of this name: a key that nobody removes says so.
     *
     * @returns its id if it was created
     */
    async addOnce(name: string, account: NewAccount): Promise<number | undefined> {
      const key = KEYS.firstAccount(name);
      if ((await read(key)) !== undefined) return undefined;
      const once: Txn = {
        compare: [{ key, target: 'create', value: '0' }],
        success: [{ kind: 'put', key, value: '{}' }],
      };
      try {
        const recordOf = (id: number) => ({ id, ...account });
        return await create({ key: KEYS.account(name), name, recordOf, more: once });
      } catch (error) {
        expected(error, 'account.exists');
        await etcd.txn(once);
        return undefined;
      }
    },

    async addGroup(name: string, gid?: number): Promise<number> {
      const creation: Creation = { key: KEYS.group(name), name, recordOf: (id) => ({ id }) };
      if (gid === undefined) return create(creation);
      const check = (known: Known) => requireFreeForGroup(gid, known);
      const known = await knownIn(etcd);
      check(known);
      // They were members of a removed group with this id.
      for (const user of known.users.filter(({ groups }) => groups.includes(gid)))
        await edit(user.name, (record) => ({ ...record, groups: record.groups.filter((id) => id !== gid) }));
      return create({ ...creation, id: gid, chosen: [gid], check });
    },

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
  };
}

async function readKey(etcd: Etcd, key: string) {
  return (await etcd.range(key)).kvs[0];
}

async function knownIn(etcd: Etcd): Promise<Known> {
  return (await readRegistry(etcd)).accounts ?? { users: [], groups: [] };
}

/** Each transaction also writes the key by whose revision a node tells that it has the change, even a removal. */
function marking(etcd: Etcd): Etcd {
  const mark = { kind: 'put', key: KEYS.accountsChanged, value: '' } as const;
  return {
    range: (...asked) => etcd.range(...asked),
    txn: (txn, ...more) => etcd.txn({ ...txn, success: [...txn.success, mark] }, ...more),
  };
}

/** Claims a name for an account or a group, and its id. @returns the id */
async function claim(etcd: Etcd, creation: Creation): Promise<number> {
  const { key, name, recordOf, chosen = [], id: wanted, check, more } = creation;
  const keys = [KEYS.account(name), KEYS.group(name)];
  for (let tried = 0; tried < ATTEMPTS; tried += 1) {
    if ((await Promise.all(keys.map((taken) => readKey(etcd, taken)))).some((kv) => kv !== undefined))
      throw exists(name);
    // Every creation writes this key, so what is read after it holds until the transaction.
    const last = await readKey(etcd, KEYS.nextAccountId);
    if (check !== undefined) check(await knownIn(etcd));
    const free = await firstFreeId(etcd, last?.value);
    if (wanted === undefined && free > ACCOUNT_IDS.last) throw noIds(last?.value);
    const id = wanted ?? free;
    const { succeeded } = await etcd.txn({
      compare: [
        ...(more?.compare ?? []),
        ...keys.map((taken) => ({ key: taken, target: 'create', value: '0' }) as const),
        { key: KEYS.nextAccountId, target: 'mod', value: last?.modRevision ?? '0' },
      ],
      success: [
        { kind: 'put', key, value: valueFor(name, recordOf(id)) },
        { kind: 'put', key: KEYS.nextAccountId, value: String(wanted === undefined ? free + 1 : free) },
        ...[...new Set(chosen)]
          .filter((one) => one >= free && one <= ACCOUNT_IDS.last)
          .map((one) => ({ kind: 'put', key: KEYS.chosenId(one), value: '' }) as const),
        ...(more?.success ?? []),
      ],
    });
    if (succeeded) return id;
  }
  throw busy(name);
}

async function firstFreeId(etcd: Etcd, last: string | undefined): Promise<number> {
  let id = last === undefined ? ACCOUNT_IDS.first : parseValue(nextAccountId, last);
  if (id === undefined) throw noIds(last);
  while ((await readKey(etcd, KEYS.chosenId(id))) !== undefined) id += 1;
  return id;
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
