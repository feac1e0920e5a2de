import * as z from 'zod';
import { NO_LOGIN_BY_CERTIFICATE, readPublicKey } from '../../../settings/ssh-keys.ts';

/** Of accounts and groups: what useradd(8) and systemd accept. It becomes the name of a file. */
export const ACCOUNT_NAME = /^[a-z](?:[a-z0-9._-]{0,29}[a-z0-9_-])?$/;
export const NAME_RULE =
  'a lower-case letter, then lower-case letters, digits, ., - and _; at most 31 characters, and no . at the end';

/** Users that only some images have: one node must not have a person where another has a program. */
const OF_PROGRAMS = /^(clusteros|systemd)\b|^(munge|mysql|prometheus|slurm|statd)$/;

/** crypt(5). */
export const YESCRYPT = /^\$y\$[./A-Za-z0-9$]{20,200}$/;

/** Pure. */
export function isProgramName(name: string): boolean {
  return OF_PROGRAMS.test(name);
}

/** A line of authorized_keys. No message repeats it. */
export const publicKey = z.string().superRefine((line, context) => {
  const reading = readPublicKey(line);
  if ('key' in reading) return;
  const message = 'mistake' in reading ? reading.mistake : NO_LOGIN_BY_CERTIFICATE;
  context.addIssue({ code: 'custom', message, params: { secret: true } });
});

const name = z
  .string()
  .regex(ACCOUNT_NAME, `expected ${NAME_RULE}`)
  .refine((text) => !isProgramName(text), 'expected another name: this one belongs to a system account');

const user = z.strictObject({
  name: name.describe('Name of the account.'),
  ssh_authorized_keys: z
    .array(publicKey)
    .max(100)
    .default([])
    .describe('Lines of authorized_keys: public keys that may log in.'),
  admin: z.boolean().default(false).describe('Whether it may use sudo.'),
  groups: z.array(name).max(100).default([]).describe('Groups of the cluster, which are created if new.'),
  password: z
    .string()
    .superRefine((text, context) => {
      const message = 'expected a yescrypt hash, as mkpasswd prints it: $y$...';
      if (!YESCRYPT.test(text)) context.addIssue({ code: 'custom', message, params: { secret: true } });
    })
    .optional()
    .describe('Hash of its password, by mkpasswd --method=yescrypt.'),
});

export type FirstUser = z.infer<typeof user>;

export const usersSchema = z
  .array(user)
  .max(1_000)
  .superRefine((users, context) => {
    const names = users.map((one) => one.name);
    const groups = new Set(users.flatMap((one) => one.groups));
    for (const [index, one] of names.entries()) {
      const issue = (message: string) => context.addIssue({ code: 'custom', path: [index, 'name'], message });
      if (names.indexOf(one) < index) issue('expected another name: duplicate account');
      if (groups.has(one)) issue('expected another name: this one belongs to a group');
    }
  });
