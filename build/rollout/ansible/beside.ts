/** What Ansible reads beside an inventory: group_vars, host_vars and ansible.cfg. */
import * as path from 'node:path';
import { readText } from '../../../settings/text.ts';
import { files } from '../../host.ts';
import { type AnsibleInventory, type InventoryMistake, mistakeAt, type Variables } from './model.ts';
import type { VariableFiles } from './precedence.ts';
import { LARGEST_INVENTORY, readAnsibleYaml, variablesIn } from './yaml.ts';

export interface Beside {
  readonly variables: VariableFiles;
  readonly mistakes: readonly InventoryMistake[];
  readonly notes: readonly string[];
}

/** Ansible takes the first that exists. */
const ENDINGS = ['', '.yml', '.yaml', '.json'];
/** Links may lead in a circle. */
const DEEPEST_FOLDER = 8;

/** @throws OperatorError `file.unreadable` */
export async function readBeside(folder: string, { groups, hosts }: AnsibleInventory): Promise<Beside> {
  const variables = new Map<string, Variables[]>();
  const mistakes: InventoryMistake[] = [];
  const notes = await configurationNotes(folder);
  for (const [kind, names] of [
    ['group_vars', groups],
    ['host_vars', hosts],
  ] as const) {
    const present = new Set(await namesIn(path.join(folder, kind)));
    for (const name of names.keys()) {
      const ending = ENDINGS.find((it) => present.has(`${name}${it}`));
      for (const file of ending === undefined
        ? []
        : await filesAt(path.join(folder, kind, `${name}${ending}`), 0)) {
        const bytes = await bytesOf(file);
        if (Buffer.from(bytes.subarray(0, 15)).toString() === '$ANSIBLE_VAULT;') {
          notes.push(`ignored ${file}: it is encrypted; a host, port, user or key that it sets is not used`);
          continue;
        }
        const document = readAnsibleYaml(bytes);
        const { variables: read, mistake } = variablesIn(document, [], file);
        mistakes.push(...document.mistakes.map((it) => ({ ...it, file })));
        if (mistake !== undefined) {
          const place = document.placeOf(mistake.path);
          mistakes.push(mistakeAt({ file, place }, document.explained(mistake.text, place)));
        }
        variables.getOrInsert(`${kind}/${name}`, []).push(read);
      }
    }
  }
  return { variables, mistakes, notes };
}

/** A larger file is refused by its size. */
async function bytesOf(file: string): Promise<Uint8Array> {
  const isLarge = ((await files.statOrUndefined(file))?.size ?? 0) > LARGEST_INVENTORY;
  return isLarge ? new Uint8Array(LARGEST_INVENTORY + 1) : files.readBytes(file);
}

async function namesIn(folder: string): Promise<string[]> {
  return (await files.statOrUndefined(folder))?.isDirectory()
    ? (await files.listFolder(folder)).toSorted()
    : [];
}

async function filesAt(place: string, depth: number): Promise<string[]> {
  if ((await files.statOrUndefined(place))?.isFile()) return [place];
  const found: string[] = [];
  for (const name of depth < DEEPEST_FOLDER ? await namesIn(place) : [])
    if (!/^\.|~$/.test(name) && ENDINGS.includes(path.extname(name)))
      found.push(...(await filesAt(path.join(place, name), depth + 1)));
  return found;
}

/** Which of these Ansible reads depends on where it is started, so they are only named. */
async function configurationNotes(folder: string): Promise<string[]> {
  const notes: string[] = [];
  for (const place of new Set([path.resolve(folder), path.resolve('.')])) {
    const file = path.join(place, 'ansible.cfg');
    const { text = '' } = (await files.statOrUndefined(file))?.isFile() ? readText(await bytesOf(file)) : {};
    const keys = text.match(
      /^(remote_user|remote_port|private_key_file|transport|ssh_(common_|extra_)?args)(?=\s*[=:])/gm,
    );
    if (keys !== null)
      notes.push(`ignored ${keys.join(', ')} in ${file}: set ansible_user and the like in the inventory`);
    const others = place === path.resolve(folder) ? [] : ['group_vars', 'host_vars'];
    for (const kind of others)
      if (await files.exists(path.join(place, kind)))
        notes.push(`ignored ${path.join(place, kind)}: only ${kind} beside the inventory is read`);
  }
  return notes;
}
