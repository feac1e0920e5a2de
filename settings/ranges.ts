/** The networks that a cluster takes for itself, and what they would take away from a LAN. Pure. */
import { overlap, parseIPv4, parseNetwork } from './ipv4.ts';

export interface OwnRange {
  /** `10.42.0.0/16` */
  readonly range: string;
  /** `the mesh's range` */
  readonly name: string;
  /** What ends an overlap. */
  readonly fix: string;
}

/** Shorter prefixes stand for a default route, as 0.0.0.0/1 of a VPN does. */
const WIDEST = 8;

export function meshRange(range: string): OwnRange {
  const fix = 'set mesh.range to a private range that no LAN or route uses, the same on all nodes';
  return { range, name: 'the mesh range', fix };
}

/** @param used an IPv4 address, with or without a prefix; anything else overlaps nothing */
export function overlapped(used: string, ranges: readonly OwnRange[]): OwnRange | undefined {
  const [address = '', bits = '32'] = used.split('/');
  const [first, prefix] = [parseIPv4(address), Number(bits)];
  if (first === undefined || !(prefix >= WIDEST && prefix <= 32)) return undefined;
  return ranges.find(({ range }) => {
    const network = parseNetwork(range);
    return network !== undefined && overlap(network, { first, prefix });
  });
}
