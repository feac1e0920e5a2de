/** The ids of accounts and groups: which an operator may choose, and which the cluster has given. Pure. */
import { AgentError } from '../../base/errors.ts';
import {
  ACCOUNT_IDS,
  accountId,
  CHOSEN_IDS,
  primaryGroupId,
  USERS_GROUP_ID,
} from '../../base/records/records.ts';
import type { Account, Accounts } from '../registry/registry.ts';

/** For files that exist already. An account may have both; a group has only `gid`. */
export interface ChosenIds {
  readonly uid?: number | undefined;
  readonly gid?: number | undefined;
}

type Holders = Pick<Accounts, 'users' | 'groups'>;

export function gidOf({ id, gid = id }: Pick<Account, 'id' | 'gid'>): number {
  return gid;
}

/** Whether it belongs or belonged to the cluster, and cannot be that of a user of a single node. */
export function wasGiven(id: number, nextId: number): boolean {
  return id >= ACCOUNT_IDS.first && id < nextId;
}

/** @param system see `systemNames` @throws AgentError `account.id` */
export function requireUsableIds({ uid, gid }: ChosenIds, system: ReadonlySet<string>): void {
  const ranges = CHOSEN_IDS.map(({ first, last }) => `${first} to ${last}`).join(' or ');
  if (uid !== undefined && !accountId.safeParse(uid).success)
    throw refused(`invalid uid: ${uid}`, `use an id from ${ranges}`);
  if (gid !== undefined && !primaryGroupId.safeParse(gid).success)
    throw refused(
      `invalid gid: ${gid}`,
      `use an id from ${ranges}, or ${USERS_GROUP_ID} for the group users`,
    );
  const taken = [uid, gid].find((id) => id !== USERS_GROUP_ID && system.has(String(id)));
  if (taken !== undefined) {
    throw refused(
      `the id ${taken} belongs to a user or group of this node`,
      'change that one on every node (usermod --uid, groupmod --gid), or use another id and chown the files',
    );
  }
}

/** An account shares its primary group only when the operator names it. @throws AgentError `account.id` */
export function requireFreeForAccount({ uid, gid }: ChosenIds, { users, groups }: Holders): void {
  const owner = users.find(({ id }) => id === uid);
  if (owner !== undefined) throw refused(`the uid ${uid} belongs to ${owner.name}`, 'use another id');
  if (gid !== undefined) return;
  const group = groups.find(({ id }) => id === uid) ?? users.find((user) => gidOf(user) === uid);
  if (group !== undefined)
    throw refused(`the gid ${uid} belongs to ${group.name}`, 'choose the primary group with --gid');
}

/** A group may give its name to an id that accounts were given by `--gid`. @throws AgentError `account.id` */
export function requireFreeForGroup(gid: number, { users, groups }: Holders): void {
  const owner =
    groups.find(({ id }) => id === gid) ?? users.find((user) => user.id === gid && user.gid === undefined);
  const name = gid === USERS_GROUP_ID ? 'users' : owner?.name;
  if (name !== undefined) throw refused(`the gid ${gid} belongs to ${name}`, 'use another id');
}

function refused(message: string, fix: string): AgentError {
  return new AgentError({ code: 'account.id', exit: 'usage', message, fix });
}
