import { p256 } from '@noble/curves/nist.js';
import { authorityCertificate } from './authority.ts';
import type { Authority } from './certificate.ts';

/**
 * The certificate that people import into their browsers. Its signature is deterministic (RFC 6979), which OpenSSL's is
 * not: so every node prints the same one, with the same fingerprint.
 */
export function lanAuthorityCertificate(authority: Authority, domains: readonly string[]): string {
  return authorityCertificate(authority, domains, (bytes, { privateKey }) => {
    const { d = '' } = privateKey.export({ format: 'jwk' });
    return p256.sign(bytes, Buffer.from(d, 'base64url'), { format: 'der', lowS: false });
  });
}
