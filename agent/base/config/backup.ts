import { bech32 } from '@scure/base';
import * as z from 'zod';

/** A folder of this node, or of an SSH server. */
export interface BackupPlace {
  readonly folder: string;
  /** `[USER@]HOST` */
  readonly host?: string | undefined;
  readonly port?: string | undefined;
}

const HOST = String.raw`(?<host>(?:\w[\w.-]*@)?(?:\w[\w.-]*|\[[\da-fA-F:]+\]))`;
const FOLDER = String.raw`[^\p{Cc}"\\]{0,1000}`;
const PLACES = [
  `^(?<folder>/${FOLDER})$`,
  String.raw`^(?:sftp|ssh)://${HOST}(?::(?<port>\d{1,5}))?/?(?<folder>/${FOLDER})$`,
  `^(?:sftp:)?${HOST}:(?!//)(?:~/)?(?<folder>(?!-)${FOLDER})$`,
];

/** Of `/FOLDER`, `USER@HOST:FOLDER` or `sftp://USER@HOST:PORT/FOLDER`. Pure. */
export function parsePlace(text: string): BackupPlace | undefined {
  const found = PLACES.map((pattern) => new RegExp(pattern, 'u').exec(text)?.groups).find(Boolean);
  return found && { folder: found.folder || '.', host: found.host, port: found.port };
}

/** Whether it is a public key of age with a valid checksum. Pure. */
export function isRecipient(text: string): boolean {
  const decoded = bech32.decodeUnsafe(text, false);
  return decoded ? ['age', 'age1pq', 'age1tag', 'age1tagpq'].includes(decoded.prefix) : false;
}

const hours = z.number().min(0.01).max(8_760).default(24).describe('hours between two backups');
const keep = z.int().min(1).max(10_000).default(14).describe('number of backups to keep');

export const backupSchema = z.strictObject({
  to: z
    .string()
    .refine(
      (text) => text === '' || parsePlace(text) !== undefined,
      'expected /FOLDER, USER@HOST:FOLDER or sftp://USER@HOST:PORT/FOLDER',
    )
    .default('')
    .describe('target of scheduled backups: /FOLDER, USER@HOST:FOLDER or sftp://USER@HOST:PORT/FOLDER'),
  recipients: z
    .array(z.string().refine(isRecipient, 'expected a public key of age, such as age1...'))
    .max(16)
    .default([])
    .describe('public keys of age that can open backups; node-agent backup keygen creates one'),
  hours,
  keep,
  homes: z
    .strictObject({
      repository: z
        .string()
        .regex(
          /^$|^(?:\/|(?:sftp|rest|s3|b2|azure|gs|swift|rclone):)[^\p{Cc}]{1,1000}$/u,
          'expected a restic repository, such as /mnt/backup/homes or sftp:USER@HOST:FOLDER',
        )
        .refine(
          (text) => !/\/\/[^/@]*:[^/@]*@/.test(text),
          'expected no password; see node-agent backup homes credentials',
        )
        .default('')
        .describe('restic repository for the shared home directories, such as sftp:USER@HOST:FOLDER'),
      hours,
      keep,
    })
    .prefault({}),
});
