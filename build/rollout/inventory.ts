import * as path from 'node:path';
import { emptyRules } from '../../agent/node/installer/settings.ts';
import { checkDocument } from '../../settings/check.ts';
import type { Mistake } from '../../settings/mistakes.ts';
import { readText } from '../../settings/text.ts';
import type { YamlDocument } from '../../settings/yaml.ts';
import { invalidDocument, readDocumentFile } from '../definition/invalid-document.ts';
import { OperatorError } from '../errors.ts';
import { files, thisMachine } from '../host.ts';
import { secretIn } from '../secrets.ts';
import { type Beside, readBeside } from './ansible/beside.ts';
import { readIni, SECTION } from './ansible/ini.ts';
import { ansibleMachines } from './ansible/machines.ts';
import {
  type AnsibleInventory,
  AS_ONE_FILE,
  emptyInventory,
  type InventoryMistake,
  mistakeAt,
  type Origin,
} from './ansible/model.ts';
import { inventoryIn, isAnsible, LARGEST_INVENTORY, readAnsibleYaml } from './ansible/yaml.ts';
import { hostEntry, type NamedHost } from './host-entry.ts';
import { MOST_HOSTS, TOO_MANY_HOSTS } from './host-ranges.ts';
import type { Machine } from './machine.ts';
import { type Group, type InventoryDocument, inventorySchema } from './schema.ts';
import { wayTo } from './way.ts';

export interface Inventory {
  readonly machines: readonly Machine[];
  /** Where the machines' host keys are kept: beside the document. */
  readonly knownHosts: string;
  /** What the inventory says and rollout does not follow, for the operator. */
  readonly notes?: readonly string[];
}

export const INVENTORY_NAME = 'machines.yaml';
const INVENTORY = {
  name: 'inventory',
  create: `pass another file with --inventory, or write one: docs/guides/machines.md shows how. For an Ansible folder, pass the file written by: ${AS_ONE_FILE}`,
  manual: 'docs/guides/machines.md',
  largest: LARGEST_INVENTORY,
} as const;
const START: Origin = { place: { line: 1, column: 1 } };

/** @throws OperatorError `inventory.missing`, `inventory.invalid` (every mistake with its place), `inventory.key`, `file.unreadable` */
export async function loadInventory(file: string): Promise<Inventory> {
  const form = formOf(await readDocumentFile(file, INVENTORY));
  const checked =
    'hosts' in form ? checkAnsible(form, await readBeside(path.dirname(file), form)) : checkOwn(form);
  if ('mistakes' in checked) throw invalidDocument(file, checked.mistakes, INVENTORY);
  const folder = path.resolve(path.dirname(file));
  const keys = new Map<string, string>();
  // Ansible looks in the current folder.
  for (const key of new Set(checked.machines.flatMap((machine) => machine.key ?? [])))
    keys.set(key, await placeOfKey(key, file, 'hosts' in form ? ['.', folder] : [folder]));
  const machines = checked.machines.map((machine) =>
    machine.key === undefined ? machine : { ...machine, key: keys.get(machine.key) },
  );
  return {
    machines,
    notes: checked.notes,
    knownHosts: path.join(folder, `${path.parse(file).name}.known_hosts`),
  };
}

async function placeOfKey(key: string, file: string, folders: readonly string[]): Promise<string> {
  const places = key.startsWith('~/')
    ? [path.join(thisMachine.homedir(), key.slice(2))]
    : folders.map((folder) => path.resolve(folder, key));
  for (const place of places) if (await files.exists(place)) return place;
  throw new OperatorError({
    code: 'inventory.key',
    message: `there is no SSH key ${key.includes('PRIVATE KEY') ? 'file: the inventory has a key in place of its path' : places.at(-1)}`,
    fix: `correct key in ${file}, or omit it to use ssh-agent and the keys in ~/.ssh`,
  });
}

type CheckedInventory =
  | { readonly machines: readonly Machine[]; readonly notes: readonly string[] }
  | { readonly mistakes: readonly InventoryMistake[] };

/** The machines in the bytes of an inventory of any form, without the files beside it, or every mistake in it. Pure. */
export function checkInventory(bytes: Uint8Array): CheckedInventory {
  const form = formOf(bytes);
  return 'hosts' in form
    ? checkAnsible(form, { variables: new Map(), mistakes: [], notes: [] })
    : checkOwn(form);
}

/** By content: inventories are often just called `hosts`. A document is a machines.yaml. */
function formOf(bytes: Uint8Array): AnsibleInventory | YamlDocument {
  const { text = '' } = bytes.length > LARGEST_INVENTORY ? {} : readText(bytes);
  const lines = text
    .split(/[\r\n]/)
    .map((line) => line.trim())
    .filter((line) => /^[^#;]/.test(line));
  const isYaml = (line: string) => /^(---|\{|- |[^\s:=[]+ ?:(\s|$))/.test(line);
  const isIni =
    text.startsWith('#!') || SECTION.test(lines[0] ?? '') || (lines.length > 0 && !lines.some(isYaml));
  if (!isIni) {
    const document = readAnsibleYaml(bytes);
    return isAnsible(document.value) ? inventoryIn(document) : document;
  }
  // A token has the form of a host name, and would be sent to a name server.
  const secret = lines.length === 1 && /^\S{1,200}$/.test(lines.join('')) ? secretIn(bytes) : undefined;
  if (secret === undefined) return readIni(text);
  return { ...emptyInventory(), mistakes: [mistakeAt(START, `expected hosts, but this is ${secret}`)] };
}

function checkAnsible(inventory: AnsibleInventory, beside: Beside): CheckedInventory {
  const { listed, mistakes, notes } = ansibleMachines(inventory, beside.variables);
  const all = [...beside.mistakes, ...mistakes];
  return all.length > 0 ? { mistakes: all } : checkListed(listed, [...beside.notes, ...notes]);
}

function checkOwn(document: YamlDocument): CheckedInventory {
  const checked = checkDocument(document, inventorySchema, {
    versioned: true,
    showFound: true,
    more: () => emptyRulesBelow(document.value, []),
  });
  if (checked.mistakes !== undefined) {
    const said = (text: string) =>
      text.replace(/^expected a map of settings at the top/, '$&, such as machines: [a, b]');
    return { mistakes: checked.mistakes.map((mistake) => ({ ...mistake, text: said(mistake.text) })) };
  }
  const listed: Listed[] = [];
  for (const { at, entry, machineOf } of entriesIn(checked.settings)) {
    const origin = () => ({ path: at, place: document.placeOf(at) });
    const list = hostEntry(entry);
    const hosts =
      typeof list === 'string'
        ? list
        : listed.length + list.count > MOST_HOSTS
          ? TOO_MANY_HOSTS
          : list.hosts();
    if (typeof hosts === 'string') return { mistakes: [mistakeAt(origin(), hosts)] };
    listed.push(...hosts.map((host) => ({ machine: machineOf(host), origin })));
  }
  return checkListed(listed, []);
}

function checkListed(listed: readonly Listed[], notes: readonly string[]): CheckedInventory {
  const none = ['expected at least one machine, such as machines: [192.168.1.10]', ...notes].join('; ');
  const mistakes = listed.length === 0 ? [mistakeAt(START, none)] : listedTwice(listed);
  return mistakes.length > 0 ? { mistakes } : { machines: listed.map(({ machine }) => machine), notes };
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

/** With where it is listed. */
interface Listed {
  readonly machine: Machine;
  readonly origin: () => Origin;
}

/** An item of `machines`, whose ranges are not expanded yet. */
interface Entry {
  readonly at: readonly PropertyKey[];
  readonly entry: string;
  readonly machineOf: (host: NamedHost) => Machine;
}

function entriesIn({ groups, ...top }: InventoryDocument): Entry[] {
  return [
    ...entriesOf(top, {}, ['machines']),
    ...Object.entries(groups).flatMap(([name, group]) =>
      entriesOf(group, { ...top, group: name }, ['groups', name, 'machines']),
    ),
  ];
}

type Above = Partial<Omit<Group, 'machines'>> & { readonly group?: string };

function entriesOf(group: Group, above: Above, place: readonly PropertyKey[]): Entry[] {
  return group.machines.map((entry, index) => ({
    at: [...place, index],
    entry: entry.host,
    machineOf: (named) => {
      const { disk, wipe, ...way } = { ...above, ...defined(group), ...defined(entry), ...defined(named) };
      const labels = { ...above.labels, ...group.labels, ...('labels' in entry ? entry.labels : {}) };
      const name = ('name' in entry ? entry.name : undefined) ?? named.host;
      return { name, ...wayTo(named.host, way), group: above.group, labels, disk, wipe };
    },
  }));
}

function defined<T extends object>(values: T): Partial<T> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Partial<T>;
}

/** By address or by name: the same order would reach one machine twice, or an answer could be anyone's. */
function listedTwice(listed: readonly Listed[]): InventoryMistake[] {
  const seen = new Set<string>();
  return listed.flatMap(({ machine: { name, host, port, jump }, origin }) => {
    const address = JSON.stringify([host.toLowerCase(), port, jump]);
    const text = seen.has(address)
      ? `${host} is listed twice${name === host ? '' : `, again as ${name}`}`
      : seen.has(name)
        ? `the name ${name} is used twice`
        : undefined;
    seen.add(address).add(name);
    return text === undefined ? [] : [mistakeAt(origin(), text)];
  });
}
