import * as path from 'node:path';
import { emptyRules } from '../../agent/installer/settings.ts';
import { checkDocument } from '../../settings/check.ts';
import type { Mistake, PlacedMistake } from '../../settings/mistakes.ts';
import { readYaml } from '../../settings/yaml.ts';
import { invalidDocument, readDocumentFile } from '../definition/invalid-document.ts';
import { OperatorError } from '../errors.ts';
import { files, thisMachine } from '../host.ts';
import { hostsIn } from './host-ranges.ts';
import type { Machine } from './machine.ts';
import { type Group, type InventoryDocument, inventorySchema } from './schema.ts';
import { jumpHostOf } from './ssh-config.ts';

export interface Inventory {
  readonly machines: readonly Machine[];
  /** Where the machines' host keys are kept: beside the document. */
  readonly knownHosts: string;
}

export const INVENTORY_NAME = 'machines.yaml';
const INVENTORY = {
  name: 'inventory',
  create: 'pass another file with --inventory, or write one: docs/machines.md shows how',
  manual: 'docs/machines.md',
} as const;
const SSH_PORT = 22;

/** @throws OperatorError `inventory.missing`, `inventory.invalid` (every mistake with its place), `inventory.key`, `file.unreadable` */
export async function loadInventory(file: string): Promise<Inventory> {
  const checked = checkInventory(await readDocumentFile(file, INVENTORY));
  if ('mistakes' in checked) throw invalidDocument(file, checked.mistakes, INVENTORY);
  const folder = path.resolve(path.dirname(file));
  const machines = checked.machines.map((machine) =>
    machine.key === undefined ? machine : { ...machine, key: placeOfKey(machine.key, folder) },
  );
  for (const key of new Set(machines.flatMap(({ key: one = '' }) => one))) {
    if (key === '' || (await files.exists(key))) continue;
    throw new OperatorError({
      code: 'inventory.key',
      message: `there is no SSH key ${key}`,
      fix: `correct key in ${file}, or omit it to use ssh-agent and the keys in ~/.ssh`,
    });
  }
  return { machines, knownHosts: path.join(folder, `${path.parse(file).name}.known_hosts`) };
}

function placeOfKey(key: string, folder: string): string {
  return key.startsWith('~/') ? path.join(thisMachine.homedir(), key.slice(2)) : path.resolve(folder, key);
}

/** The machines in the bytes of a document, or every mistake in it. Pure. */
export function checkInventory(
  bytes: Uint8Array,
): { readonly machines: readonly Machine[] } | { readonly mistakes: readonly PlacedMistake[] } {
  const document = readYaml(bytes);
  const checked = checkDocument(document, inventorySchema, {
    versioned: true,
    showFound: true,
    more: () => emptyRulesBelow(document.value, []),
  });
  if (checked.mistakes !== undefined) return { mistakes: checked.mistakes };
  const listed = machinesIn(checked.settings);
  const mistakes = [...listedTwice(listed), ...(listed.length === 0 ? [NONE] : [])];
  if (mistakes.length === 0) return { machines: listed.map(({ machine }) => machine) };
  return { mistakes: mistakes.map((mistake) => ({ ...mistake, place: document.placeOf(mistake.path) })) };
}

/** Of the document, its groups and their machines. */
function emptyRulesBelow(value: unknown, place: readonly PropertyKey[]): Mistake[] {
  if (typeof value !== 'object' || value === null) return [];
  return [
    ...emptyRules(value).map((mistake) => ({ ...mistake, path: [...place, ...mistake.path] })),
    ...Object.entries(value).flatMap(([key, below]) =>
      emptyRulesBelow(below, [...place, Array.isArray(value) ? Number(key) : key]),
    ),
  ];
}

const NONE: Mistake = { path: [], text: 'expected at least one machine, such as machines: [192.168.1.10]' };

/** With where it is listed. */
interface Listed {
  readonly machine: Machine;
  readonly path: readonly PropertyKey[];
}

function machinesIn({ groups, ...top }: InventoryDocument): Listed[] {
  return [
    ...machinesOf(top, {}, ['machines']),
    ...Object.entries(groups).flatMap(([name, group]) =>
      machinesOf(group, { ...top, group: name }, ['groups', name, 'machines']),
    ),
  ];
}

type Above = Partial<Omit<Group, 'machines'>> & { readonly group?: string };

function machinesOf(group: Group, above: Above, place: readonly PropertyKey[]): Listed[] {
  return group.machines.flatMap((entry, index) =>
    hostsIn(entry.host).map((host) => {
      const { user, port, key, jump, disk, wipe } = { ...above, ...defined(group), ...defined(entry) };
      const labels = { ...above.labels, ...group.labels, ...('labels' in entry ? entry.labels : {}) };
      const name = ('name' in entry ? entry.name : undefined) ?? host;
      // The jump host may be one of the machines: nothing is in front of it.
      const isFirst = jump !== undefined && jumpHostOf(jump) === host;
      const way = { host, port: port ?? SSH_PORT, user, key, jump: isFirst ? undefined : jump };
      const machine = { name, ...way, group: above.group, labels, disk, wipe };
      return { machine, path: [...place, index] };
    }),
  );
}

function defined<T extends object>(values: T): Partial<T> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Partial<T>;
}

/** By address or by name: the same order would reach one machine twice, or an answer could be anyone's. */
function listedTwice(listed: readonly Listed[]): Mistake[] {
  const seen = new Set<string>();
  return listed.flatMap(({ machine: { name, host, port, jump }, path: place }) => {
    const address = JSON.stringify([host.toLowerCase(), port, jump]);
    const text = seen.has(address)
      ? `${host} is listed twice`
      : seen.has(name)
        ? `the name ${name} is used twice`
        : undefined;
    seen.add(address).add(name);
    return text === undefined ? [] : [{ path: place, text }];
  });
}
