/**
 * The machines of an Ansible inventory. A variable that decides which machine is reached, or as whom, is followed, or
 * it is a mistake or a note. No message repeats a value. Pure.
 */
import { withPastedCause } from '../../../settings/pasted.ts';
import { hostMistake, isPort } from '../host-entry.ts';
import { foldHosts } from '../host-ranges.ts';
import type { Machine } from '../machine.ts';
import { inventorySchema } from '../schema.ts';
import { wayTo } from '../way.ts';
import {
  type AnsibleInventory,
  type InventoryMistake,
  MOST_MENTIONS,
  mistakeAt,
  type Origin,
  TOO_MANY_MENTIONS,
  type Variable,
} from './model.ts';
import { depthsOf, groupsOf, type VariableFiles, variablesOf } from './precedence.ts';
import { readSshArguments } from './ssh-arguments.ts';

interface AnsibleMachines {
  readonly listed: readonly { readonly machine: Machine; readonly origin: () => Origin }[];
  readonly mistakes: readonly InventoryMistake[];
  readonly notes: readonly string[];
}

export function ansibleMachines(inventory: AnsibleInventory, files: VariableFiles): AnsibleMachines {
  if (inventory.mistakes.length > 0) return { listed: [], mistakes: inventory.mistakes, notes: [] };
  const depths = depthsOf(inventory);
  if ('text' in depths) return { listed: [], mistakes: [depths], notes: [] };
  // A variable of a group is reported once, not for each host.
  const mistakes = new Map<Variable, InventoryMistake>();
  const notes = new Map<string, Set<string>>();
  const members = [];
  let mentions = 0;
  for (const [name, host] of inventory.hosts) {
    const groups = groupsOf(host, inventory, depths);
    mentions += groups.length;
    if (mentions > MOST_MENTIONS)
      return { listed: [], mistakes: [mistakeAt(host.origin(), TOO_MANY_MENTIONS)], notes: [] };
    members.push({ name, host, groups });
  }
  const listed = members.flatMap(({ name, host, groups }) => {
    const way = wayOf({
      name,
      variable: variablesOf(name, groups, inventory, files),
      refuse: (variable, text) =>
        mistakes.getOrInsertComputed(variable, () => mistakeAt(variable.origin(), text)),
      note: (text) => notes.getOrInsert(text, new Set()).add(name),
    });
    return way === undefined ? [] : [{ machine: { name, ...way, groups, labels: {} }, origin: host.origin }];
  });
  const said = [...notes].map(([text, names]) => `${foldHosts([...names])}: ${text}`);
  return { listed, mistakes: [...mistakes.values()], notes: said };
}

interface Host {
  readonly name: string;
  readonly variable: (key: string) => Variable | undefined;
  readonly refuse: (variable: Variable, text: string) => unknown;
  readonly note: (text: string) => unknown;
}

const BY_KEYS = 'rollout logs in with a key file or ssh-agent';
const BY_SUDO = 'rollout becomes root by sudo without a password';
const IGNORED: readonly (readonly [RegExp | undefined, string, ...string[]])[] = [
  [
    undefined,
    BY_KEYS,
    'password',
    'ssh_pass',
    'ssh_password',
    'private_key',
    'ssh_private_key',
    'ssh_pkcs11_provider',
  ],
  [undefined, BY_SUDO, 'become_password', 'become_pass', 'sudo_pass'],
  [/^root$/, BY_SUDO, 'become_user'],
  [/^(ansible\.builtin\.)?sudo$/, BY_SUDO, 'become_method'],
];

/** Undefined for a host that Ansible does not reach by SSH. */
function wayOf(host: Host): ReturnType<typeof wayTo> | undefined {
  const connection = setting(host, ['connection'], () => undefined) ?? 'ssh';
  if (!/^(ansible\.(builtin|legacy)\.)?(ssh|smart|paramiko(_ssh)?)$/.test(connection)) {
    host.note(`skipped: ansible_connection is ${connection === 'local' ? 'local' : 'not ssh'}`);
    return undefined;
  }
  for (const [usual, reason, ...keys] of IGNORED)
    for (const key of keys) {
      const value = host.variable(`ansible_${key}`)?.value ?? undefined;
      if (value !== undefined && !usual?.test(String(value))) host.note(`ignored ansible_${key}: ${reason}`);
    }
  setting(host, ['ssh_executable'], (text) =>
    /(^|\/)ssh$/.test(text) ? undefined : 'rollout runs only ssh',
  );
  // In Ansible the older name with ssh_ wins, wherever each is set.
  const both = (key: string, check: Check) => setting(host, [`ssh_${key}`, key], check);
  const port = both('port', (text) =>
    /^\d+$/.test(text) && isPort(Number(text)) ? undefined : 'expected a port from 1 to 65535',
  );
  const way = wayTo(both('host', hostMistake) ?? host.name, {
    port: port === undefined ? undefined : Number(port),
    user: both('user', mistakeAs('user')),
    key: both('private_key_file', mistakeAs('key')),
    jump: jumpOf(host),
  });
  return port === undefined ? { ...way, isPortOpen: true } : way;
}

function jumpOf(host: Host): string | undefined {
  const jumps = ['ssh_args', 'ssh_common_args', 'ssh_extra_args'].map((key) => {
    const text = setting(host, [key], (written) => {
      const meaning = readSshArguments(written);
      if (typeof meaning === 'string')
        return `rollout does not support ${meaning}: set it in ~/.ssh/config instead`;
      return meaning.jump === undefined
        ? undefined
        : mistakeAs('jump')(meaning.jump)?.concat(' as the one jump host');
    });
    const meaning = readSshArguments(text ?? '');
    if (typeof meaning === 'string') return undefined;
    if (meaning.ignored)
      host.note(`ignored the options in ansible_${key}, except a jump host: rollout sets its own`);
    return meaning.jump;
  });
  return jumps.find(Boolean);
}

/** What was expected instead. */
type Check = (text: string) => string | undefined;

function mistakeAs(name: 'user' | 'key' | 'jump'): Check {
  return (text) => inventorySchema.shape[name].safeParse(text).error?.issues[0]?.message;
}

/** The first of these variables that is set, as a string; undefined also after a mistake. */
function setting(host: Host, keys: readonly string[], check: Check): string | undefined {
  for (const key of keys.map((it) => `ansible_${it}`)) {
    const variable = host.variable(key);
    if (variable === undefined || variable.value === null || variable.value === '') continue;
    const text = filledIn(variable.value, host);
    const mistake = text === undefined ? NOT_PLAIN : check(text);
    if (mistake === undefined) return text;
    host.refuse(
      variable,
      `${key}: ${withPastedCause(mistake, text ?? '').replace('the line has', 'the value has')}`,
    );
    return undefined;
  }
  return undefined;
}

const NOT_PLAIN = 'expected a plain value: only {{ NAME }} templates are supported, and ansible-vault is not';
const MOST_REPLACEMENTS = 16;
const LONGEST_VALUE = 4096;

/** With the variables that it names. Undefined for what only Ansible can evaluate. */
function filledIn(value: unknown, { name, variable }: Host): string | undefined {
  const plain = (it: unknown) => (typeof it === 'string' || typeof it === 'number' ? String(it) : undefined);
  const magic = new Map([
    ['inventory_hostname', name],
    ['inventory_hostname_short', name.split('.')[0]],
  ]);
  let text = plain(value);
  for (
    let count = 0;
    count < MOST_REPLACEMENTS && text !== undefined && text.length <= LONGEST_VALUE;
    count += 1
  ) {
    const [whole, key = ''] = /\{\{\s*(\w+)\s*\}\}/.exec(text) ?? [];
    if (whole === undefined) return /\{[{%#]/.test(text) ? undefined : text;
    const inner = magic.get(key) ?? plain(variable(key)?.value);
    text = inner === undefined ? undefined : text.replace(whole, () => inner);
  }
  return undefined;
}
