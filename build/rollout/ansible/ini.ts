/**
 * Ansible's INI inventory, and plain lists of hosts, which are one without sections. No mistake repeats a line: it may
 * have a password. Pure.
 */
import { withPastedCause } from '../../../settings/pasted.ts';
import {
  type AnsibleInventory,
  AS_ONE_FILE,
  addGroup,
  addHosts,
  emptyInventory,
  isTooLarge,
  mistakeAt,
  type Origin,
  type Variable,
} from './model.ts';
import { wordsOf } from './words.ts';

export const SECTION = /^\[([^:\]\s]+)(?::(\w+))?\]\s*(?:#.*)?$/;
const KEY_AND_VALUE = /^([\w.-]+)\s*=(.*)$/s;
const UNSEEN = /(?![ \t])[\p{Z}\p{Cf}]/u;

interface Line {
  readonly text: string;
  readonly group: string;
  readonly origin: () => Origin;
}

export function readIni(text: string): AnsibleInventory {
  const inventory = emptyInventory();
  const defined = new Set(inventory.groups.keys());
  let [group, kind] = ['ungrouped', 'hosts'];
  for (const [index, written] of text.split(/\r\n|\n|\r/).entries()) {
    const origin = () => ({ place: { line: index + 1, column: 1 } });
    const line = written.trim();
    const [, name, suffix = 'hosts'] = SECTION.exec(line) ?? [];
    let mistake: string | undefined;
    if (index === 0 && line.startsWith('#!'))
      mistake = `this is a program; for a dynamic inventory, pass the file written by: ${AS_ONE_FILE}`;
    else if (/^#include\s+\S*[/.]\S*$/.test(line))
      mistake = "pdsh's #include is not read: list those hosts here";
    else if (line === '' || /^[#;]/.test(line)) continue;
    else if (name === undefined) mistake = READERS.get(kind)?.(inventory, { text: line, group, origin });
    else {
      [group, kind] = [name, suffix];
      addGroup(inventory, name, origin);
      if (kind !== 'vars') defined.add(name);
      if (!READERS.has(kind) || UNSEEN.test(name))
        mistake = 'expected [GROUP], [GROUP:vars] or [GROUP:children]';
    }
    if (mistake !== undefined)
      inventory.mistakes.push(mistakeAt(origin(), withPastedCause(mistake, written)));
    if (isTooLarge(inventory)) return inventory;
  }
  for (const [name, { origin }] of inventory.groups)
    if (!defined.has(name))
      inventory.mistakes.push(
        mistakeAt(origin(), 'unknown group: expected a section [GROUP] or [GROUP:children] for it'),
      );
  return inventory;
}

/** Each returns what was expected instead of the line. */
const READERS = new Map<string, (inventory: AnsibleInventory, line: Line) => string | undefined>([
  ['hosts', readHosts],
  ['vars', readVariable],
  ['children', readChild],
]);

function readHosts(inventory: AnsibleInventory, { text, group, origin }: Line): string | undefined {
  if (UNSEEN.test(text.replace(/"[^"]*"|'[^']*'|#.*/g, ''))) return 'expected spaces or tabs between words';
  if (/^\[[^[\]]*(\]$|$)/.test(text) && !text.includes('::')) return 'expected [GROUP], without spaces';
  const words = wordsOf(text);
  if (words === undefined) return 'a quote is not closed';
  const first = words.findIndex((word) => word.includes('='));
  if (first === 0) return 'expected a host before the variables; those of a group go below [GROUP:vars]';
  const hosts = first === -1 ? words : words.slice(0, first);
  if (!isHostList(hosts))
    return 'expected one host, or hosts with commas between them, then only KEY=VALUE; for a name with an address: NAME ansible_host=ADDRESS';
  const variables = new Map<string, Variable>();
  for (const word of words.slice(hosts.length)) {
    const [, key, value = ''] = KEY_AND_VALUE.exec(word) ?? [];
    if (key === undefined) return 'expected KEY=VALUE after the host; put a value with spaces in quotes';
    variables.set(key, { value: literal(value), origin });
  }
  return addHosts(inventory, { pattern: hosts.join(' '), group, variables, origin });
}

/** `nodeset -e` puts spaces between hosts. In `ADDRESS NAME` and `HOST USER` the second word is no other machine. */
function isHostList(words: readonly string[]): boolean {
  const apart = words.join(' ').replace(/ ?, ?/g, ',').split(' ');
  const kinds = new Set(
    apart.map((word) => (/^[\d.]+$|:.*:/.test(word) ? 'address' : word.replace(/[^.]/g, ''))),
  );
  return apart.length === 1 || (kinds.size === 1 && apart.every((word) => /\d/.test(word)));
}

function readVariable(inventory: AnsibleInventory, { text, group, origin }: Line): string | undefined {
  const [, key, value = ''] = KEY_AND_VALUE.exec(text) ?? [];
  if (key === undefined) return 'expected KEY=VALUE';
  addGroup(inventory, group, origin).variables.set(key, { value: literal(value.trim()), origin });
  return undefined;
}

function readChild(inventory: AnsibleInventory, { text, group, origin }: Line): string | undefined {
  const [, child] = /^([^:\]\s#]+)\s*(?:#.*)?$/.exec(text) ?? [];
  if (child === undefined || UNSEEN.test(child)) return 'expected the name of a group';
  addGroup(inventory, child, origin).parents.add(group);
  return undefined;
}

/** Ansible reads a value as Python if it can: only then do quotes go, and a comment after it. */
function literal(text: string): unknown {
  if (text === 'None') return null;
  const [, single, double, number] =
    /^(?:'((?:\\.|[^'\\])*)'|"((?:\\.|[^"\\])*)"|(-?\d+))\s*(?:#.*)?$/.exec(text) ?? [];
  return (single ?? double)?.replace(/\\(['"\\])/g, '$1') ?? number ?? text;
}
