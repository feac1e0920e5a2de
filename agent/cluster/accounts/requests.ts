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

/** What an operator wants of the accounts of the cluster. */
export const accountRequest = z.discriminatedUnion('act', [
  z.strictObject({ act: z.literal('add'), name, keys, password, groups: names }),
  z.strictObject({ act: z.literal('add-keys'), name, keys: keys.min(1) }),
  /** `key`: its fingerprint, the beginning of that, or its comment. */
  z.strictObject({ act: z.literal('remove-key'), name, key: name }),
  /** Without a password there is none any more. */
  z.strictObject({ act: z.literal('set-password'), name, password }),
  z.strictObject({ act: z.literal('login-link'), name, hours: z.int().min(1).max(MOST_LINK_HOURS) }),
  z.strictObject({ act: z.enum(['disable', 'enable', 'remove']), name }),
  /** A group that is new is made. */
  z.strictObject({ act: z.literal('join-group'), group: name, names }),
  /** Without names the group itself goes. */
  z.strictObject({ act: z.literal('leave-group'), group: name, names }),
]);

export type AccountRequest = z.infer<typeof accountRequest>;
