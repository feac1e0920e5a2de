/** What an import of a class list would do, and what is in its way. Pure. */
import { AgentError } from '../../../base/errors.ts';
import { requireFreeForAccount, requireUsableIds } from '../ids.ts';
import { requireNewName } from '../names.ts';
import { requirePlainAccount, requirePlainGroup } from '../rights.ts';
import { SYSTEM_GROUPS } from '../system-groups.ts';
import type { AccountsView } from '../view.ts';
import type { Mistake, Person } from './people.ts';

export interface Planned extends Person {
  /** An account that exists only joins the groups. */
  readonly state: 'new' | 'exists' | 'disabled';
}

interface Known extends AccountsView {
  /** See `systemNames`. */
  readonly system: ReadonlySet<string>;
}

/** @param everyone groups that the operator names for all */
export function planImport(
  people: readonly Person[],
  everyone: readonly string[],
  known: Known,
): { readonly planned: readonly Planned[]; readonly mistakes: readonly Mistake[] } {
  const existing = new Map(known.users.map((user) => [user.name, user]));
  const names = new Set([...existing.keys(), ...people.map(({ name }) => name)]);
  const users = known.users.map(({ name, id, gid }) => ({ name, id, gid, keys: [], groups: [] }));
  const check = (person: Planned): string | undefined => {
    const { name, uid, gid = uid, groups } = person;
    // Students often name their groups themselves.
    const rights = groups.find(
      (group) => !everyone.includes(group) && SYSTEM_GROUPS.some((it) => it.name === group),
    );
    if (rights !== undefined)
      return `a list cannot add to ${rights}: use node-agent user group add ${rights} ${name}`;
    for (const group of groups.filter((one) => !known.groups.some((it) => it.name === one))) {
      if (names.has(group)) return `${group} is an account, and cannot be a group`;
      requireNewName(group, known.system);
      requirePlainGroup(group);
    }
    const id = existing.get(name)?.id;
    if (id !== undefined) return (uid ?? id) === id ? undefined : `${name} exists with the uid ${id}`;
    if (known.groups.some((group) => group.name === name))
      return `${name} is a group, and cannot be an account`;
    requireNewName(name, known.system);
    requirePlainAccount(name);
    requireUsableIds(person, known.system);
    if (uid === undefined) return undefined;
    requireFreeForAccount(person, { users, groups: known.groups });
    users.push({ name, id: uid, gid: gid ?? uid, keys: [], groups: [] });
    return undefined;
  };
  const planned = people.map((person): Planned => {
    const found = existing.get(person.name);
    const state = found === undefined ? 'new' : found.disabled ? 'disabled' : 'exists';
    return { ...person, state, groups: [...new Set([...everyone, ...person.groups])] };
  });
  const mistakes = planned.flatMap((person) => {
    const text = orMessage(() => check(person));
    return text === undefined ? [] : [{ line: person.line, text }];
  });
  return { planned, mistakes };
}

function orMessage(check: () => string | undefined): string | undefined {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return error.code === 'account.name' ? `${error.message}; ${error.fix}` : error.message;
  }
}
