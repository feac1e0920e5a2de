/** Names in user-data that the image cannot give, and for which cloud-init reports no cause. Pure; repeats no value. */
import { type Mistake, valueAt } from '../../../settings/mistakes.ts';
import { isSystemGroup, isSystemUser } from '../../../settings/system-accounts.ts';
import { timeZoneMistake } from '../../../settings/time-zones.ts';

/** Of the account in our own seeds, which the image creates without cloud-init, also beside a group of its name. */
const OUR_ACCOUNT = 'Cluster-OS administrator';

export function nameMistakes(userData: unknown): Mistake[] {
  const zone = valueAt(userData, ['timezone']);
  // posix/ and right/ are folders of some bases; cloud-init fails where they are absent.
  const ofZone = typeof zone === 'string' ? timeZoneMistake(zone.replace(/^(posix|right)\//, '')) : undefined;
  const users = valueAt(userData, ['users']);
  return [
    ...(ofZone === undefined ? [] : [{ path: ['timezone'], text: ofZone }]),
    ...(Array.isArray(users) ? users : []).flatMap((user: unknown, index) => {
      const text = accountMistake(user);
      return text === undefined ? [] : [{ path: ['users', index, 'name'], text }];
    }),
  ];
}

function accountMistake(user: unknown): string | undefined {
  const name = typeof user === 'string' ? user : valueAt(user, ['name']);
  if (typeof name !== 'string' || name === 'root') return undefined;
  if (isSystemUser(name)) return 'not created: a system account has this name; choose another name';
  const hasGroup = ['primary_group', 'primary-group', 'no_user_group', 'no-user-group'].some((key) =>
    valueAt(user, [key]),
  );
  return isSystemGroup(name) && !hasGroup && valueAt(user, ['gecos']) !== OUR_ACCOUNT
    ? 'not created: the image has a group of this name; add primary_group with the same name'
    : undefined;
}
