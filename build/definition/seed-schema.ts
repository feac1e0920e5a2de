import { z } from 'zod';
import { publicKey } from '../../agent/base/config/users.ts';
import { HOST_NAME, hostNameMistake, USER_NAME, userMistake } from '../../firstboot/names.ts';
import { networkSchema } from '../../settings/network-config.ts';
import { timeZoneMistake } from '../../settings/time-zones.ts';

/** A string of a form, which then has a check of its own. */
function checked(
  form: RegExp,
  expected: string,
  mistakeOf: (text: string) => string | undefined,
): z.ZodString {
  return z
    .string()
    .regex(form, expected)
    .superRefine((text, context) => {
      const message = form.test(text) ? mistakeOf(text) : undefined;
      if (message !== undefined) context.addIssue({ code: 'custom', message });
    });
}

const hostName = checked(
  HOST_NAME,
  'expected a host name: lowercase letters, digits and dashes, 63 at most',
  hostNameMistake,
);

/** sshd skips only spaces and tabs before a key. */
const PASTED_BLANKS = /^[ \t]*[^\S \t]\s*/;

/** `seed` in `cluster.yaml`. */
export const seedSchema = z.strictObject({
  hostname: hostName.optional().describe("Host name. Default: derived from the machine's identity."),
  user: checked(USER_NAME, 'expected a user name: lowercase letters, digits, - and _', userMistake)
    .default('clusteros')
    .describe('Administrator account. It may use sudo, and logs in only with an SSH key.'),
  ssh_authorized_keys: z
    .array(publicKey.overwrite((line) => line.replace(PASTED_BLANKS, '')))
    .default([])
    .describe('Public keys that may log in, as authorized_keys lines.'),
  network: z
    .union([z.literal('dhcp'), networkSchema])
    .default('dhcp')
    .describe('dhcp on every wired interface, or a configuration of netplan: docs/guides/network.md.'),
  timezone: z
    .string()
    .superRefine((name, context) => {
      const message = timeZoneMistake(name);
      if (message !== undefined) context.addIssue({ code: 'custom', message });
    })
    .default('UTC')
    .describe('Time zone of the node.'),
  user_data: z
    .enum(['once', 'always'])
    .default('once')
    .describe(
      'Whether a node applies user-data only from its first seed (once) or also from later ones (always). With ' +
        'always, anyone who can attach a volume and restart the node can become root.',
    ),
});
