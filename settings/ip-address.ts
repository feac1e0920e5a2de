/** The parser of IP addresses, for both programs. */

/** An IP address as a number. */
interface Ip {
  readonly family: 'IPv4' | 'IPv6';
  readonly value: bigint;
}

/** The same few hundred addresses are compared again and again, whenever a beacon is heard. */
const parsed = new Map<string, Ip | undefined>();
const PARSED_MOST = 4_096;
const LONGEST = 'ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255'.length;

/**
 * Leading zeros in IPv4 are read as decimal; {@link ipVersion} refuses them.
 *
 * @returns undefined for what is no IP address; zones (`%eth0`) are none of an address
 */
export function parseIp(text: string): Ip | undefined {
  if (text.length > LONGEST) return undefined;
  if (parsed.has(text)) return parsed.get(text);
  if (parsed.size >= PARSED_MOST) parsed.clear();
  const ip = parse(text);
  parsed.set(text, ip);
  return ip;
}

/** 4 or 6 for an IP address, else 0. IPv4 with a leading zero is 0 too: some programs read it as octal. */
export function ipVersion(text: string): 0 | 4 | 6 {
  const family = parseIp(text)?.family;
  if (family === 'IPv6') return 6;
  return family === 'IPv4' && !/\b0\d/.test(text) ? 4 : 0;
}

function parse(text: string): Ip | undefined {
  const four = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})$/.exec(text)?.slice(1).map(Number);
  if (four !== undefined) {
    if (four.some((byte) => byte > 255)) return undefined;
    return { family: 'IPv4', value: four.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n) };
  }
  if (!/^[0-9a-fA-F:.]+$/.test(text) || !text.includes(':')) return undefined;
  // The URL parser knows all spellings and writes the shortest one without dots.
  const url = URL.parse(`http://[${text}]`);
  if (url === null) return undefined;
  const [left = '', right] = url.hostname.slice(1, -1).split('::');
  const groups = (part: string | undefined) => (part ? part.split(':') : []);
  const [before, after] = [groups(left), groups(right)];
  const all = [...before, ...Array<string>(8 - before.length - after.length).fill('0'), ...after];
  return {
    family: 'IPv6',
    value: all.reduce((value, group) => (value << 16n) | BigInt(`0x${group}`), 0n),
  };
}

/**
 * Can another machine use it as our address? Neither loopback, unspecified, multicast, nor IPv6 link-local (it
 * says nothing without an interface). IPv4 link-local addresses count: a LAN without DHCP has no others.
 */
export function isUsable(text: string): boolean {
  const version = ipVersion(text);
  if (version === 4)
    return !(
      sameNetwork(text, '0.0.0.0', 8) ||
      sameNetwork(text, '127.0.0.0', 8) ||
      sameNetwork(text, '224.0.0.0', 3)
    );
  if (version !== 6) return false;
  const lower = text.toLowerCase();
  if (/^[0:]*$/.test(lower) || /^[0:]*:0*1$/.test(lower)) return false;
  return !/^(fe[89ab]|ff|(0*:)*(0*:)?:?ffff:)/.test(lower);
}

/** Is it in the network of the address with that many bits? */
export function sameNetwork(one: string, other: string, prefix: number): boolean {
  const [a, b] = [parseIp(one), parseIp(other)];
  if (a === undefined || b === undefined || a.family !== b.family || !Number.isInteger(prefix)) return false;
  const shift = BigInt(Math.max(0, bitsOf(one) - prefix));
  return a.value >> shift === b.value >> shift;
}

/** Is it on the LAN of an own address? A lease of DHCPv6 has all 128 bits; its LAN has 64 (RFC 4291 section 2.5.1). */
export function isOnLink(
  address: string,
  own: { readonly address: string; readonly prefix: number },
): boolean {
  return sameNetwork(address, own.address, own.prefix === 128 ? 64 : own.prefix);
}

export function sameAddress(one: string, other: string): boolean {
  if (one === other) return true;
  const [a, b] = [parseIp(one), parseIp(other)];
  return a !== undefined && b !== undefined && a.family === b.family && a.value === b.value;
}

/** `10.0.0.1:80` or `[fd00::1]:80` */
export function withPort(address: string, port: number): string {
  return `${asHost(address)}:${port}`;
}

/** As a URL has it: IPv6 in brackets. */
export function asHost(address: string): string {
  return address.includes(':') ? `[${address}]` : address;
}

/** The prefix of a network that is this one address. */
export function bitsOf(address: string): 32 | 128 {
  return address.includes(':') ? 128 : 32;
}
