import type { Link } from '../engine/resources.ts';

/** An address of this node at which it speaks to a LAN. */
export interface Place {
  /** Name of the link. */
  readonly link: string;
  readonly address: string;
  readonly prefix: number;
  readonly broadcast: string | undefined;
}

/** An address of IPv6 is there at once, while DHCP still asks for one of IPv4. */
const DHCP_MS = 15_000;
const MOST_OF_ONE_LINK = 4;

const hasIPv4 = ({ addresses }: Link) => addresses.some(({ family }) => family === 'IPv4');

/** The links without an IPv4 address, and since when, in monotonic ms. Pure. */
export function lackingIPv4(
  links: readonly Link[],
  before: ReadonlyMap<string, number>,
  nowMs: number,
): ReadonlyMap<string, number> {
  const lacking = links.filter((link) => !hasIPv4(link));
  return new Map(lacking.map(({ name }) => [name, before.get(name) ?? nowMs]));
}

/**
 * One for each IPv4 network of a link: mDNS is heard by the whole link, but broadcasts stay in their network. One for
 * IPv6 where there is no IPv4: nodes that met by either would gossip by two families, which do not hear each other.
 * Pure.
 *
 * @param lacking as {@link lackingIPv4} says
 */
export function placesOf(
  links: readonly Link[],
  lacking: ReadonlyMap<string, number>,
  nowMs: number,
): readonly Place[] {
  return links.flatMap(({ name, addresses }) => {
    const useIPv6 = nowMs - (lacking.get(name) ?? nowMs) >= DHCP_MS;
    return addresses
      .filter(({ family }) => family === 'IPv4' || useIPv6)
      .slice(0, useIPv6 ? 1 : MOST_OF_ONE_LINK)
      .map(({ address, prefix, broadcast }) => ({ link: name, address, prefix, broadcast }));
  });
}
