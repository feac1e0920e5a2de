import { z } from 'zod';
import { publicKey } from '../../agent/config/users.ts';
import { networkSchema } from '../../settings/network-config.ts';

const hostName = z
  .string()
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/,
    'expected a host name: lowercase letters, digits and dashes, 63 at most',
  );

/** `seed` in `cluster.yaml`. */
export const seedSchema = z.strictObject({
  hostname: hostName.optional().describe("Host name. Default: made from the machine's identity."),
  user: z
    .string()
    .regex(/^[a-z_][a-z0-9_-]{0,30}$/, 'expected a user name: lowercase letters, digits, - and _')
    .refine((name) => name !== 'root', 'expected a user other than root')
    .default('clusteros')
    .describe('Account for administrators; it may use sudo, and logs in with an SSH key only.'),
  ssh_authorized_keys: z
    .array(publicKey)
    .default([])
    .describe('Lines of authorized_keys: public keys that may log in.'),
  network: z
    .union([z.literal('dhcp'), networkSchema])
    .default('dhcp')
    .describe(
      'dhcp on every wired interface, or a network-config of version 2, as far as cloud-init applies it.',
    ),
  timezone: z
    .string()
    .regex(/^[A-Z][\w+-]*(\/[\w+-]+){0,2}$/, 'expected a time zone such as Europe/Berlin')
    .default('UTC')
    .describe('Time zone of the node.'),
  user_data: z
    .enum(['once', 'always'])
    .default('once')
    .describe(
      'Whether a node applies user-data only from its first seed (once) or also from later ones (always). With always, whoever can attach a volume and restart the node is root.',
    ),
});
