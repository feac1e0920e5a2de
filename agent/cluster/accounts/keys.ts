import { createHash } from 'node:crypto';

/** What people tell a public key by. */
export interface KeyView {
  /** As ssh-keygen(1) prints it: `SHA256:...`. */
  readonly fingerprint: string;
  readonly comment?: string | undefined;
}

/** @param line of authorized_keys, as `readPublicKey` returns it. Pure */
export function viewOfKey(line: string): KeyView {
  const [, blob = '', comment] = /(?:^| )(?:ssh|ecdsa|sk)-\S+ (AAAA\S+)(?: (.+))?$/.exec(line) ?? [];
  const digest = createHash('sha256').update(Buffer.from(blob, 'base64')).digest('base64');
  return {
    fingerprint: `SHA256:${digest.replace(/=+$/, '')}`,
    ...(comment === undefined ? {} : { comment }),
  };
}
