/** Ansible's YAML inventory, and the JSON that `ansible-inventory --list` prints. No mistake repeats a value. Pure. */
import { valueAt } from '../../../settings/mistakes.ts';
import { readYaml, type YamlDocument } from '../../../settings/yaml.ts';
import {
  type AnsibleInventory,
  AS_ONE_FILE,
  addGroup,
  addHosts,
  emptyInventory,
  isTooLarge,
  mistakeAt,
  type Variables,
} from './model.ts';

export const LARGEST_INVENTORY = 1 << 20;
const PARTS = ['hosts', 'children', 'vars'];

type Path = readonly PropertyKey[];

/** A value of ansible-vault is kept as one that no setting takes. */
export function readAnsibleYaml(bytes: Uint8Array): YamlDocument {
  const tags = { '!vault': () => ({ encrypted: true }), '!unsafe': (text: string) => text };
  return readYaml(bytes, { largest: LARGEST_INVENTORY, tags });
}

/** Whether the document is Ansible's, and not a machines.yaml. */
export function isAnsible(value: unknown): boolean {
  if (!isMap(value) || Array.isArray(value.machines)) return false;
  const groups = Object.entries(value).filter(([key]) => key !== 'groups' && key !== 'labels');
  return (
    'plugin' in value ||
    'all' in value ||
    groups.some(([, group]) => isMap(group) && PARTS.some((part) => part in group))
  );
}

export function inventoryIn(document: YamlDocument): AnsibleInventory {
  const inventory = emptyInventory();
  inventory.mistakes.push(...document.mistakes);
  const originOf = (path: Path) => () => ({ place: document.placeOf(path) });
  const refuse = (path: Path, text: string) => {
    // Finding a place takes time, and only the first mistakes are shown.
    const origin = originOf(inventory.mistakes.length < 1000 ? path : [])();
    inventory.mistakes.push(mistakeAt(origin, document.explained(text, origin.place)));
  };
  const variablesAt = (path: Path): Variables => {
    const { variables, mistake } = variablesIn(document, path);
    if (mistake !== undefined) refuse(mistake.path, mistake.text);
    return variables;
  };
  /** A map has more below each name; a list or a single name has not. */
  const namesAt = (path: Path): (readonly [string, Path])[] => {
    const value = valueAt(document.value, path) ?? {};
    if (isMap(value)) return Object.keys(value).map((name) => [name, [...path, name]]);
    const names = [value].flat().map(unwrapped);
    if (names.every((name) => typeof name === 'string')) return names.map((name) => [name, [...path, '']]);
    refuse(path, 'expected a map of names, each followed by a colon');
    return [];
  };
  const readGroup = (group: string, path: Path): void => {
    const { variables } = addGroup(inventory, group, originOf(path));
    const value = valueAt(document.value, path) ?? {};
    if (isTooLarge(inventory)) return;
    for (const key of isMap(value) ? Object.keys(value) : ['']) {
      const below = [...path, key];
      if (key === 'vars') for (const [name, variable] of variablesAt(below)) variables.set(name, variable);
      else if (key === 'hosts') for (const [pattern, at] of namesAt(below)) readHosts(pattern, group, at);
      else if (key !== 'children') refuse(below, 'expected hosts, children or vars in an Ansible group');
      else
        for (const [child, at] of namesAt(below)) {
          addGroup(inventory, child, originOf(at)).parents.add(group);
          readGroup(child, at);
        }
    }
  };
  const readHosts = (pattern: string, group: string, path: Path): void => {
    const listed = variablesAt(['_meta', 'hostvars', pattern]);
    const variables = listed.size > 0 ? listed : variablesAt(path);
    const mistake = addHosts(inventory, { pattern, group, variables, origin: originOf(path) });
    if (mistake !== undefined) refuse(path, mistake);
  };
  if (typeof valueAt(document.value, ['plugin']) === 'string')
    refuse(['plugin'], `this is a dynamic inventory; pass the file written by: ${AS_ONE_FILE}`);
  else for (const [group, path] of namesAt([])) if (group !== '_meta') readGroup(group, path);
  return inventory;
}

/** The map at a path. A name that only looks like a variable's would be ignored, so it is a mistake. */
export function variablesIn(document: YamlDocument, path: Path, file?: string) {
  const value = valueAt(document.value, path) ?? {};
  const entries = Object.entries(isMap(value) ? value : {});
  const variables: Variables = new Map(
    entries.map(([key, it]) => [
      key,
      { value: unwrapped(it), origin: () => ({ file, place: document.placeOf([...path, key]) }) },
    ]),
  );
  const [odd] = entries.find(([key]) => /[^\x21-\x7e]|=/.test(key)) ?? [];
  if (isMap(value) && odd === undefined) return { variables };
  return { variables, mistake: { path: [...path, odd ?? ''], text: 'expected variables as KEY: VALUE' } };
}

/** In JSON, Ansible wraps the strings that it does not take for templates. */
function unwrapped(value: unknown): unknown {
  return valueAt(value, ['__ansible_unsafe']) ?? value;
}

function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
