import { unmet } from '../../agent/config/labels.ts';
import { nearestWord } from '../../settings/mistakes.ts';
import { OperatorError } from '../errors.ts';
import { hostsIn } from './host-ranges.ts';
import type { Machine } from './machine.ts';

export interface Choice {
  /** Names, hosts, ranges of them, or groups. */
  readonly only?: readonly string[] | undefined;
  /** Labels, as workloads have them: `disk=ssd,!gpu`. */
  readonly where?: string | undefined;
}

/** The machines that are meant, in the order of the inventory. Pure. @throws OperatorError `machines.unknown`, `machines.none` */
export function chooseMachines(
  machines: readonly Machine[],
  { only, where = '' }: Choice,
): readonly Machine[] {
  const words = only?.flatMap((word) => word.split(/,(?![^[]*\])/)).flatMap(hostsIn);
  const known = new Set(machines.flatMap(({ name, host, group = name }) => [name, host, group]));
  const unknown = words?.find((word) => !known.has(word));
  if (unknown !== undefined) {
    const nearest = nearestWord(unknown, [...known]);
    throw new OperatorError({
      code: 'machines.unknown',
      message: `the inventory has no machine and no group ${unknown}`,
      fix:
        nearest === undefined ? 'pass names, hosts or groups of the inventory' : `did you mean ${nearest}?`,
    });
  }
  const chosen = machines.filter(
    ({ name, host, group, labels }) =>
      (words === undefined || words.some((word) => [name, host, group].includes(word))) &&
      unmet(where, labels) === undefined,
  );
  if (chosen.length > 0) return chosen;
  throw new OperatorError({
    code: 'machines.none',
    message: `no machine has the labels ${where}`,
    fix: 'labels are set in the inventory, at machines and groups',
  });
}
