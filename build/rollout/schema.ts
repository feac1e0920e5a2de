import { z } from 'zod';
import { labelsSchema } from '../../agent/base/config/labels.ts';
import { LABEL } from '../../agent/base/config/settings.ts';
import { installSchema } from '../../agent/node/installer/settings.ts';
import { ACCOUNT, hostEntry } from './host-entry.ts';

/**
 * The shape of `machines.yaml`: the only source of its types and help texts. The document is a group, which may have
 * groups below it: what a machine does not say itself, its group says, and then the document.
 */

const host = z.string().superRefine((text, context) => {
  const entry = hostEntry(text);
  // `user:password@host` must not be repeated.
  if (typeof entry === 'string')
    context.addIssue({ code: 'custom', message: entry, params: { secret: /@|pass/i.test(text) } });
});

const jump = z
  .string()
  .regex(
    new RegExp(`^(${ACCOUNT}@)?([A-Za-z0-9_][A-Za-z0-9_.-]{0,252}|\\[[0-9A-Fa-f:.]+\\])(:[1-9]\\d{0,4})?$`),
    'expected host, user@host or user@host:port',
  );

const label = z.string().regex(LABEL, 'expected lower-case letters, digits and inner hyphens, at most 63');

/** How a machine is reached and what it is: at the machine, at its group or at the top. */
const shared = {
  user: z
    .string()
    .regex(
      new RegExp(`^(\\w[\\w.-]{0,62}\\\\)?${ACCOUNT}(@[\\w.-]{1,253})?$`),
      'expected the name of an account, such as admin or admin@example.org',
    )
    .optional()
    .describe('Account to log in with: root, or one that may use sudo without a password.'),
  port: z.int().min(1).max(65_535).optional().describe('Port of the SSH server.'),
  key: z
    .string()
    .regex(/^[^"\p{Cc}]+$/u, 'expected the path of a private key')
    .optional()
    .describe('Private SSH key, relative to this file. Default: ssh-agent and the keys in ~/.ssh.'),
  jump: jump.optional().describe('SSH server to connect through.'),
  labels: labelsSchema
    .optional()
    .describe('Labels of the node, such as rack: r1; --where selects machines by them.'),
  disk: installSchema.shape.disk.unwrap().optional().describe('The disk to install to, as in install.yaml.'),
  wipe: installSchema.shape.wipe.describe('Serials of disks whose data install may destroy, or all.'),
};

const machine = z.strictObject({
  host: host.describe('Host name or address, or a range of them.'),
  name: label.optional().describe('Name of the machine. Default: its host.'),
  ...shared,
});

const group = z.strictObject({
  ...shared,
  machines: z
    .array(
      z.union([host, machine]).transform((value) => (typeof value === 'string' ? { host: value } : value)),
    )
    .default([])
    .describe('Hosts, or maps with a host and its settings.'),
});

export const inventorySchema = z.strictObject({
  ...group.shape,
  groups: z.record(label, group).default({}).describe('Groups of machines with common settings, by name.'),
});

export type InventoryDocument = z.output<typeof inventorySchema>;
export type Group = z.output<typeof group>;
