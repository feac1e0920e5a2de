import * as z from 'zod';
import { readPublicKey } from '../../../settings/ssh-keys.ts';
import { sshKey, yescryptHash } from '../../base/records/records.ts';

export const MOST_LINK_HOURS = 14 * 24;

/** Whether it is a good name is said by the order, with what to do. */
const name = z.string().min(1).max(300);
const names = z.array(name).max(1_000);
const keys = z
  .array(sshKey.refine((line) => 'key' in readPublicKey(line), 'expected a public SSH key'))
  .max(100);
const password = yescryptHash.optional();
/** Whether it is a usable id is said by the order too. */
const id = z.int().optional();
const hours = z.int().min(1).max(MOST_LINK_HOURS);
const newAccount = { name, keys, password, groups: names, uid: id, gid: id };

export const addKeys = z.strictObject({ act: z.literal('add-keys'), name, keys: keys.min(1) });
/** `key`: its fingerprint, the beginning of that, or its comment. */
export const removeKey = z.strictObject({ act: z.literal('remove-key'), name, key: name });
export const setShell = z.strictObject({ act: z.literal('set-shell'), name, shell: name });

/** What an operator wants of the accounts of the cluster. */
export const accountRequest = z.discriminatedUnion('act', [
  z.strictObject({ act: z.literal('add'), ...newAccount }),
  addKeys,
  removeKey,
  setShell,
  /** Without a password there is none any more. `replaces`: the hash that it must have now, or null for none. */
  z.strictObject({ act: z.literal('set-password'), name, password, replaces: yescryptHash.nullish() }),
  z.strictObject({ act: z.literal('login-link'), name, hours }),
  z.strictObject({ act: z.enum(['disable', 'enable', 'remove']), name }),
  /** A group that is new is made. */
  z.strictObject({ act: z.literal('join-group'), group: name, names, gid: id }),
  /** Without names the group itself goes. */
  z.strictObject({ act: z.literal('leave-group'), group: name, names }),
]);

export type AccountRequest = z.infer<typeof accountRequest>;

/** A part of a class list. Accounts that exist only join the groups; groups that are new are made. */
export const importRequest = z.strictObject({
  accounts: z.array(z.strictObject({ ...newAccount, linkHours: hours.optional() })).max(100),
});
export type ImportRequest = z.infer<typeof importRequest>;

export const importResult = z.object({
  accounts: z.array(z.object({ name: z.string(), id: z.number(), link: z.string().optional() })),
  note: z.string().optional(),
});
export type ImportResult = z.infer<typeof importResult>;
