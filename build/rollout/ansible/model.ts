/** What an Ansible inventory says, in any of its formats: hosts, groups, and the variables of both. Pure. */
import type { PlacedMistake } from '../../../settings/mistakes.ts';
import type { Place } from '../../../settings/text.ts';
import { hostEntry } from '../host-entry.ts';
import { MOST_HOSTS, TOO_MANY_HOSTS } from '../host-ranges.ts';

/** Where something is written: in the inventory, unless a file is given. */
export interface Origin {
  readonly place: Place;
  readonly file?: string | undefined;
}

export interface Variable {
  readonly value: unknown;
  /** Looked up only for a message. */
  readonly origin: () => Origin;
}

export type Variables = ReadonlyMap<string, Variable>;
export type InventoryMistake = PlacedMistake & Origin;

export interface AnsibleHost {
  readonly origin: () => Origin;
  readonly groups: Set<string>;
  /** One for each line that names the host; later ones win. */
  readonly variables: Variables[];
  /** Of `user@host:port`. */
  readonly way: string;
}

interface AnsibleGroup {
  readonly origin: () => Origin;
  readonly parents: Set<string>;
  readonly variables: Map<string, Variable>;
}

export interface AnsibleInventory {
  readonly hosts: Map<string, AnsibleHost>;
  readonly groups: Map<string, AnsibleGroup>;
  readonly mistakes: InventoryMistake[];
  /** Hosts with their repetitions. Reading ends when it is Infinity. */
  mentions: number;
}

const MOST_GROUPS = 4096;
/** Of hosts in groups, each counted once for each group. */
export const MOST_MENTIONS = 64 * MOST_HOSTS;
export const TOO_MANY_MENTIONS = `too many hosts in groups: expected at most ${MOST_MENTIONS} in all`;
export const AS_ONE_FILE = 'ansible-inventory -i SOURCE --list --output hosts.json';

export function emptyInventory(): AnsibleInventory {
  const inventory: AnsibleInventory = { hosts: new Map(), groups: new Map(), mistakes: [], mentions: 0 };
  for (const name of ['all', 'ungrouped'])
    addGroup(inventory, name, () => ({ place: { line: 1, column: 1 } }));
  return inventory;
}

export function mistakeAt(origin: Origin, text: string): InventoryMistake {
  return { path: [], text, ...origin };
}

export function isTooLarge({ mentions }: AnsibleInventory): boolean {
  return mentions === Number.POSITIVE_INFINITY;
}

function refuseSize(inventory: AnsibleInventory, origin: Origin, text: string): void {
  if (!isTooLarge(inventory)) inventory.mistakes.push(mistakeAt(origin, text));
  inventory.mentions = Number.POSITIVE_INFINITY;
}

export function addGroup(inventory: AnsibleInventory, name: string, origin: () => Origin): AnsibleGroup {
  const group = inventory.groups.getOrInsert(name, { origin, parents: new Set(), variables: new Map() });
  if (inventory.groups.size === MOST_GROUPS + 3)
    refuseSize(inventory, origin(), `too many groups: expected at most ${MOST_GROUPS}`);
  return group;
}

interface HostLine {
  readonly pattern: string;
  readonly group: string;
  readonly variables: Variables;
  readonly origin: () => Origin;
}

/** @returns what was expected instead of the pattern */
export function addHosts(
  inventory: AnsibleInventory,
  { pattern, group, variables, origin }: HostLine,
): string | undefined {
  if (isTooLarge(inventory)) return undefined;
  const entry = hostEntry(pattern);
  if (typeof entry === 'string') return entry;
  inventory.mentions += entry.count;
  if (entry.count > MOST_HOSTS) refuseSize(inventory, origin(), TOO_MANY_HOSTS);
  else if (inventory.mentions > MOST_MENTIONS) refuseSize(inventory, origin(), TOO_MANY_MENTIONS);
  const named = isTooLarge(inventory) ? [] : entry.hosts();
  if (typeof named === 'string') return named;
  for (const { host: name, user, port } of named) {
    // ssh reads 4 as the address 0.0.0.4.
    if (/^\d+$/.test(name) && !variables.has('ansible_host')) return 'expected a host, not a number';
    const way = user === undefined && port === undefined ? '' : `${user}:${port}`;
    const inName = Object.entries({ ansible_user: user, ansible_port: port }).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, { value, origin }] as const],
    );
    const host = inventory.hosts.getOrInsert(name, {
      origin,
      groups: new Set(),
      variables: [new Map(inName)],
      way,
    });
    if (way !== '' && way !== host.way)
      return (
        `${name} is already listed with another port or user; name each machine: NAME ansible_host=${name} ` +
        'ansible_port=PORT'
      );
    host.groups.add(group);
    if (variables.size > 0) host.variables.push(variables);
  }
  if (inventory.hosts.size > MOST_HOSTS) refuseSize(inventory, origin(), TOO_MANY_HOSTS);
  return undefined;
}
