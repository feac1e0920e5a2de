import { existsSync, readdirSync, readFileSync } from 'node:fs';
import * as os from 'node:os';

interface InterfaceAddress {
  readonly family: 'IPv4' | 'IPv6';
  readonly address: string;
  /** Bits of the network. */
  readonly prefix: number;
}

export interface Interface {
  readonly name: string;
  /** The kernel's number; 0 when it could not be learned. */
  readonly index: number;
  readonly mac: string;
  readonly internal: boolean;
  readonly multicast: boolean;
  /** A bond or a VLAN. */
  readonly stacked?: boolean;
  readonly addresses: readonly InterfaceAddress[];
}

/** Flags of an interface, if.h */
const IFF_MULTICAST = 0x1000;

/**
 * All interfaces that are up and have an address, by name.
 *
 * @param unused names of those that count as without multicast, which saves two reads for each pod of a node
 */
export function interfaces(unused: RegExp): Interface[] {
  const numbers = interfaceNumbers();
  const stacked = stackedNames();
  return [...withoutLabels(os.networkInterfaces())]
    .map(([name, list]) => ({
      name,
      index: numbers.get(name) ?? 0,
      mac: list[0]?.mac ?? '00:00:00:00:00:00',
      internal: list.every(({ internal }) => internal),
      multicast: (stacked.has(name) || !unused.test(name)) && isMulticast(name, list[0]?.mac),
      stacked: stacked.has(name),
      addresses: list.map(({ family, address, cidr }) => ({
        family,
        address,
        prefix: Number(cidr?.split('/')[1] ?? (family === 'IPv4' ? 32 : 128)),
      })),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** An address with a label, such as eth0:backup, is listed as if that were an interface. Pure. */
export function withoutLabels<T>(
  listed: Readonly<Record<string, readonly T[] | undefined>>,
): Map<string, T[]> {
  const merged = new Map<string, T[]>();
  for (const [label, list = []] of Object.entries(listed)) {
    const [name = label] = label.split(':');
    merged.set(name, [...(merged.get(name) ?? []), ...list]);
  }
  return merged;
}

/** Each has a file of its name there, once its driver is loaded. */
function stackedNames(): Set<string> {
  const folders = ['/proc/net/bonding', '/proc/net/vlan'].filter((folder) => existsSync(folder));
  return new Set(folders.flatMap((folder) => readdirSync(folder)));
}

/** From /proc/net, which shows our own network namespace even where /sys is another's. */
function interfaceNumbers(): Map<string, number> {
  const numbers = new Map<string, number>();
  for (const line of readText('/proc/net/igmp').split('\n')) {
    const [, index, name] = /^(\d+)\s+(\S+)\s*:/.exec(line) ?? [];
    if (name !== undefined) numbers.set(name, Number(index));
  }
  return numbers;
}

/** Believed unless /sys, of the same namespace by its MAC, says otherwise: a wrong yes costs a warning only. */
function isMulticast(name: string, mac: string | undefined): boolean {
  const folder = `/sys/class/net/${name}`;
  const flags = Number(readText(`${folder}/flags`).trim() || Number.NaN);
  if (Number.isNaN(flags) || readText(`${folder}/address`).trim() !== mac) return true;
  return (flags & IFF_MULTICAST) !== 0;
}

/** The kernel's table for IPv4, as text; see route(8). */
export function routes(): string {
  return readText('/proc/self/net/route');
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    // Not there: the interface has just gone, or the system has no such file.
    return '';
  }
}
