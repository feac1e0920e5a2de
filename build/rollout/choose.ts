import { unmet } from '../../agent/base/config/labels.ts';
import { nearestWord, shown } from '../../settings/mistakes.ts';
import { pastedIn } from '../../settings/pasted.ts';
import { OperatorError } from '../errors.ts';
import { hostList, listItems, MOST_HOSTS, TOO_MANY_HOSTS } from './host-ranges.ts';
import type { Machine } from './machine.ts';

export interface Choice {
  /** Names, hosts, ranges of them, or groups. */
  readonly only?: readonly string[] | undefined;
  /** Labels, as workloads have them: `disk=ssd,!gpu`. */
  readonly where?: string | undefined;
}

/** `web:!db`, `web:&rack`, `!db`, `~regex` and `web*`. */
const ANSIBLE_PATTERN = /^[!&~]|:[!&~]|\*/;

/** The machines that are meant, in the order of the inventory. Pure. @throws OperatorError `machines.invalid`, `machines.unknown`, `machines.none` */
export function chooseMachines(
  machines: readonly Machine[],
  { only, where = '' }: Choice,
): readonly Machine[] {
  const words = only === undefined ? undefined : namesIn(only, '--only');
  const namesOf = ({ name, host, group = name, groups = [] }: Machine) => [name, host, group, ...groups];
  const known = new Set(machines.flatMap(namesOf));
  const unknown = [...(words ?? [])].find((word) => !known.has(word));
  if (unknown !== undefined) {
    const nearest = nearestWord(unknown, [...known]);
    throw new OperatorError({
      code: 'machines.unknown',
      message: `no machine or group ${unknown} in the inventory`,
      fix:
        nearest === undefined
          ? 'pass a comma-separated list of names, hosts or groups from the inventory'
          : `check the spelling; did you mean ${nearest}?`,
    });
  }
  const chosen = machines.filter(
    (machine) =>
      (words === undefined || namesOf(machine).some((name) => words.has(name))) &&
      unmet(where, machine.labels) === undefined,
  );
  if (chosen.length > 0) return chosen;
  throw new OperatorError({
    code: 'machines.none',
    message: `no machine has the labels ${where}`,
    fix: 'set labels on machines or groups in the inventory',
  });
}

/** The names in host lists, each once. @param where the flag or argument, for messages @throws OperatorError `machines.invalid` */
export function namesIn(lists: readonly string[], where: string): ReadonlySet<string> {
  const invalid = (text: string, reason: string) =>
    new OperatorError({
      code: 'machines.invalid',
      message: `invalid value for ${where}: ${shown(text)}: ${reason}`,
      fix: "pass names or ranges, such as 'node[01-04,07]'",
    });
  const items = lists.flatMap(listItems);
  if (items.length === 0) throw invalid('', 'expected a name');
  let count = 0;
  const words = items.flatMap((item) => {
    const pasted = pastedIn(item);
    if (ANSIBLE_PATTERN.test(item))
      throw invalid(item, 'Ansible patterns are not supported; use commas, and --where for labels');
    const list = pasted === undefined ? hostList(item) : `it contains ${pasted}`;
    if (typeof list === 'string') throw invalid(item, list);
    count += list.count;
    if (count > MOST_HOSTS) throw invalid(item, TOO_MANY_HOSTS);
    return list.hosts();
  });
  return new Set(words);
}
