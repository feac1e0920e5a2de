import { formatIPv4, type Network, parseIPv4, parseNetwork, sizeOf } from '../../../settings/ipv4.ts';

/** The network of the mesh. */
export interface Range extends Network {
  /** Addresses in it, network and broadcast included. */
  readonly size: number;
}

/**
 * @param text such as `10.42.0.0/16`, /8 to /24
 * @throws RangeError for anything else: the settings have been checked before
 */
export function parseRange(text: string): Range {
  const network = parseNetwork(text);
  if (network === undefined || network.prefix < 8 || network.prefix > 24) {
    throw new RangeError(`${text} is not an IPv4 range between /8 and /24`);
  }
  return { ...network, size: sizeOf(network.prefix) };
}

/** Does the address lie in the range? */
export function inRange(range: Range, address: string): boolean {
  const number = parseIPv4(address);
  return number !== undefined && number >= range.first && number < range.first + range.size;
}

/** How many addresses at the range's end are kept for services: the last /24, or 16 of a /24. */
function serviceBlockSize(range: Range): number {
  return range.prefix < 24 ? 256 : 16;
}

/** Where the service addresses begin. */
export function serviceBlockStart(range: Range): number {
  return range.first + range.size - serviceBlockSize(range);
}

/** May a node have this address: in the range, neither the network's own nor a service's? */
export function isNodeAddress(range: Range, address: string): boolean {
  const number = parseIPv4(address);
  return number !== undefined && number > range.first && number < serviceBlockStart(range);
}

/** May a service have this address? The block's ends are the network's and broadcast. */
export function isServiceAddress(range: Range, address: string): boolean {
  const number = parseIPv4(address);
  return number !== undefined && number > serviceBlockStart(range) && number < range.first + range.size - 1;
}

/**
 * The n-th address that moves with a role: 10.42.255.1 for 1 in 10.42.0.0/16.
 *
 * @param n from 1 to 254, or to 14 in a /24
 * @throws RangeError
 */
export function serviceAddress(range: string, n: number): string {
  const parsed = parseRange(range);
  if (!Number.isInteger(n) || n < 1 || n > serviceBlockSize(parsed) - 2) {
    throw new RangeError(`${range} has no service address ${n}`);
  }
  return formatIPv4(serviceBlockStart(parsed) + n);
}
