import * as z from 'zod';
import { inNetwork } from '../../../settings/ipv4.ts';

const v4 = z.ipv4();
const v6 = z.ipv6();

/** 4 or 6 for the text of an IP address, else 0. Pure. */
export function ipVersion(text: string): 0 | 4 | 6 {
  if (text.length > 45) return 0;
  if (v4.safeParse(text).success) return 4;
  return text.includes(':') && v6.safeParse(text).success ? 6 : 0;
}

/**
 * Can another machine use it as our address? Neither loopback, unspecified, multicast, nor IPv6 link-local (it
 * says nothing without an interface). IPv4 link-local addresses count: a LAN without DHCP has no others. Pure.
 */
export function isUsable(text: string): boolean {
  const version = ipVersion(text);
  if (version === 4)
    return !(
      inNetwork(text, '0.0.0.0', 8) ||
      inNetwork(text, '127.0.0.0', 8) ||
      inNetwork(text, '224.0.0.0', 3)
    );
  if (version !== 6) return false;
  const lower = text.toLowerCase();
  if (/^[0:]*$/.test(lower) || /^[0:]*:0*1$/.test(lower)) return false;
  return !/^(fe[89ab]|ff|(0*:)*(0*:)?:?ffff:)/.test(lower);
}
