/** Accounts and groups of `users` that a node would refuse to create: it has those names already. Pure. */

import { isProgramName } from '../../agent/base/config/users.ts';
import { SYSTEM_GROUPS } from '../../agent/cluster/accounts/system-groups.ts';
import { type Mistake, valueAt } from '../../settings/mistakes.ts';
import { isSystemGroup, isSystemUser } from '../../settings/system-accounts.ts';

export function accountMistakes(document: unknown): Mistake[] {
  const ownerOf = (name: unknown): string | undefined => {
    // The schema has refused these.
    if (typeof name !== 'string' || isProgramName(name)) return undefined;
    if (name === valueAt(document, ['seed', 'user']))
      return `${name} is seed.user, a local account of each node`;
    if (isSystemUser(name)) return `the image has a user ${name}`;
    return isSystemGroup(name) ? `the image has a group ${name}` : undefined;
  };
  return listOf(valueAt(document, ['users'])).flatMap((user, index) => {
    const groups = listOf(valueAt(user, ['groups']))
      .map((name, at) => ({ name, path: ['groups', at] }))
      .filter(({ name }) => !SYSTEM_GROUPS.some((shared) => shared.name === name));
    return [{ name: valueAt(user, ['name']), path: ['name'] }, ...groups].flatMap(({ name, path }) => {
      const owner = ownerOf(name);
      return owner === undefined
        ? []
        : [{ path: ['users', index, ...path], text: `expected another name: ${owner}` }];
    });
  });
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}
