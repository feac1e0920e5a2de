/** The cluster's key for SSH targets, in the formats of OpenSSH (PROTOCOL.key): ssh-keygen takes no seed. */
import * as path from 'node:path';
import { files } from '../../base/host.ts';
import { publicKeyOf } from '../../node/identity/ed25519.ts';
import type { Secrets } from './secrets.ts';

const TYPE = 'ssh-ed25519';

/** A line for authorized_keys. Pure. */
export function authorizedKey({ sshSeed, series }: Secrets): string {
  const blob = strings(TYPE, publicKeyOf('ed25519', Buffer.from(sshSeed, 'base64')));
  return `restrict,command="internal-sftp" ${TYPE} ${blob.toString('base64')} clusteros-backup-${series}`;
}

/** Writes the key to the work folder. @returns options for ssh and sftp */
export async function sshOptions(
  work: string,
  { sshSeed }: Secrets,
  port: string | undefined,
): Promise<string[]> {
  const file = path.join(work, 'ssh-key');
  await files.writeVolatile(file, privateKey(Buffer.from(sshSeed, 'base64')), 0o600);
  return [
    ...[`IdentityFile=${file}`, 'IdentitiesOnly=yes', 'BatchMode=yes', 'LogLevel=ERROR'],
    ...['StrictHostKeyChecking=accept-new', `UserKnownHostsFile=${path.join(work, '..', 'known_hosts')}`],
    ...['ConnectTimeout=20', 'ServerAliveInterval=15', ...(port === undefined ? [] : [`Port=${port}`])],
  ].map((option) => `-o${option}`);
}

function privateKey(seed: Buffer): string {
  const key = publicKeyOf('ed25519', seed);
  const padding = Buffer.from([1, 2, 3, 4, 5]);
  const secret = Buffer.concat([
    Buffer.alloc(8),
    strings(TYPE, key, Buffer.concat([seed, key]), ''),
    padding,
  ]);
  const body = Buffer.concat([
    Buffer.from('openssh-key-v1\0'),
    strings('none', 'none', ''),
    uint32(1),
    strings(strings(TYPE, key), secret),
  ]);
  const label = 'OPENSSH PRIVATE KEY';
  return `-----BEGIN ${label}-----\n${body.toString('base64')}\n-----END ${label}-----\n`;
}

function strings(...values: readonly (string | Uint8Array)[]): Buffer {
  return Buffer.concat(values.flatMap((value) => [uint32(value.length), Buffer.from(value)]));
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
