import * as z from 'zod';
import type { Account, Accounts } from '../registry/registry.ts';
import { gidOf } from './ids.ts';
import { keyView, viewOfKey } from './keys.ts';
import { ADMINS, SYSTEM_GROUPS } from './system-groups.ts';
import { homeOf, SHELL } from './userdb.ts';

/** An account without its secrets. */
const accountView = z.object({
  name: z.string(),
  id: z.number(),
  /** Of its primary group. */
  gid: z.number(),
  shell: z.string(),
  /** It may use sudo. */
  admin: z.boolean(),
  disabled: z.boolean(),
  /** Names; its own one is left out. */
  groups: z.array(z.string()),
  keys: z.array(keyView),
  /** Whether it has one. */
  password: z.boolean(),
  home: z.string(),
});
export type AccountView = z.infer<typeof accountView>;

export const accountsView = z.object({
  users: z.array(accountView),
  groups: z.array(z.object({ name: z.string(), id: z.number(), members: z.array(z.string()) })),
});
export type AccountsView = z.infer<typeof accountsView>;

/** @param isShared whether the home directories are those of all nodes. Pure */
export function viewOf(
  { users, groups }: Pick<Accounts, 'users' | 'groups'>,
  isShared: boolean,
): AccountsView {
  const all = [...SYSTEM_GROUPS, ...groups];
  const isIn = (user: Account, id: number) => gidOf(user) === id || user.groups.includes(id);
  const groupsOf = (user: Account) => all.filter(({ id }) => isIn(user, id));
  return {
    users: users.map((user) => ({
      ...{ name: user.name, id: user.id, home: homeOf(user.name, isShared) },
      ...{ gid: gidOf(user), shell: user.shell ?? SHELL },
      ...{ admin: user.groups.includes(ADMINS.id), disabled: user.disabled === true },
      groups: groupsOf(user).map(({ name }) => name),
      keys: user.keys.map(viewOfKey),
      password: user.hasPassword ?? user.password !== undefined,
    })),
    groups: all.map(({ name, id }) => ({
      ...{ name, id },
      members: users.filter((user) => isIn(user, id)).map((user) => user.name),
    })),
  };
}
