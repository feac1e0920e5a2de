import type { Account, Accounts } from '../registry/registry.ts';
import { type KeyView, viewOfKey } from './keys.ts';
import { ADMINS, SYSTEM_GROUPS } from './system-groups.ts';
import { homeOf } from './userdb.ts';

/** An account without its secrets. */
export interface AccountView {
  readonly name: string;
  /** Of the account, and of its own group. */
  readonly id: number;
  /** It may use sudo. */
  readonly admin: boolean;
  readonly disabled: boolean;
  /** Names; its own one is left out. */
  readonly groups: readonly string[];
  readonly keys: readonly KeyView[];
  /** Whether it has one. */
  readonly password: boolean;
  readonly home: string;
}

interface GroupView {
  readonly name: string;
  readonly id: number;
  readonly members: readonly string[];
}

export interface AccountsView {
  readonly users: readonly AccountView[];
  readonly groups: readonly GroupView[];
}

/** @param isShared whether the home directories are those of all nodes. Pure */
export function viewOf(
  { users, groups }: Pick<Accounts, 'users' | 'groups'>,
  isShared: boolean,
): AccountsView {
  const all = [...SYSTEM_GROUPS, ...groups];
  const groupsOf = (user: Account) => all.filter(({ id }) => user.groups.includes(id));
  return {
    users: users.map((user) => ({
      ...{ name: user.name, id: user.id, home: homeOf(user.name, isShared) },
      ...{ admin: user.groups.includes(ADMINS.id), disabled: user.disabled === true },
      groups: groupsOf(user).map(({ name }) => name),
      keys: user.keys.map(viewOfKey),
      password: user.password !== undefined,
    })),
    groups: all.map(({ name, id }) => ({
      ...{ name, id },
      members: users.filter((user) => user.groups.includes(id)).map((user) => user.name),
    })),
  };
}
