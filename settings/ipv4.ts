/** IPv4 addresses as numbers of 32 bits, and networks of them. Pure. */
import { ipVersion, parseIp } from './ip-address.ts';

export interface Network {
  /** The first address. */
  readonly first: number;
  /** Bits that all of its addresses share. */
  readonly prefix: number;
}

/** Undefined when it is not four decimal numbers without leading zeros. */
export function parseIPv4(text: string): number | undefined {
  return ipVersion(text) === 4 ? Number(parseIp(text)?.value) : undefined;
}

export function formatIPv4(address: number): string {
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join('.');
}

/** `10.42.0.0/16`; undefined for anything else, also when bits are set behind the prefix. */
export function parseNetwork(text: string): Network | undefined {
  const [address = '', bits = '', ...more] = text.split('/');
  const [first, prefix] = [parseIPv4(address), Number(bits)];
  if (first === undefined || more.length > 0 || !/^\d{1,2}$/.test(bits) || prefix > 32) return undefined;
  return first % sizeOf(prefix) === 0 ? { first, prefix } : undefined;
}

/** How many addresses share so many bits, the network's own and broadcast included. */
export function sizeOf(prefix: number): number {
  return 2 ** (32 - prefix);
}

export function overlap(one: Network, other: Network): boolean {
  const size = sizeOf(Math.min(one.prefix, other.prefix));
  return Math.floor(one.first / size) === Math.floor(other.first / size);
}

/** Whether two addresses share so many bits; false for anything that is not IPv4. */
export function inNetwork(address: string, network: string, prefix: number): boolean {
  const [one, other] = [parseIPv4(address), parseIPv4(network)];
  if (one === undefined || other === undefined || prefix < 0 || prefix > 32) return false;
  return overlap({ first: one, prefix }, { first: other, prefix });
}

/** The address by which all of a network hear; undefined where there is none. */
export function broadcastOf(address: string, prefix: number): string | undefined {
  const value = parseIPv4(address);
  if (value === undefined || prefix > 30 || prefix < 1) return undefined;
  return formatIPv4((value | (0xffffffff >>> prefix)) >>> 0);
}

/** RFC 1918 and RFC 6598: addresses that are behind a translator when they talk to the outside. */
export function isPrivate(address: string): boolean {
  return (
    inNetwork(address, '10.0.0.0', 8) ||
    inNetwork(address, '172.16.0.0', 12) ||
    inNetwork(address, '192.168.0.0', 16) ||
    inNetwork(address, '100.64.0.0', 10)
  );
}
