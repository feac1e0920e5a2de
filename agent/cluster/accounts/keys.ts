import { createHash } from 'node:crypto';
import * as z from 'zod';

/** What people tell a public key by. */
export const keyView = z.object({
  /** As ssh-keygen(1) prints it: `SHA256:...`. */
  fingerprint: z.string(),
  comment: z.string().optional(),
});

/** @param line of authorized_keys, as `readPublicKey` returns it. Pure */
export function viewOfKey(line: string): z.infer<typeof keyView> {
  const [, blob = '', comment] = /(?:^| )(?:ssh|ecdsa|sk)-\S+ (AAAA\S+)(?: (.+))?$/.exec(line) ?? [];
  const digest = createHash('sha256').update(Buffer.from(blob, 'base64')).digest('base64');
  return {
    fingerprint: `SHA256:${digest.replace(/=+$/, '')}`,
    ...(comment === undefined ? {} : { comment }),
  };
}
