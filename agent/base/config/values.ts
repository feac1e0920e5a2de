/** Settings as a flat map, in which an agent can skip one that it does not know. Pure. */
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { valueAt } from '../../../settings/mistakes.ts';
import type { RawSettings } from './document.ts';
import { merge } from './resolve.ts';
import { FIELDS } from './scope.ts';

/** `{ 'mesh.mtu': 1380 }`. A list or a map of labels is one value. */
export type Values = Readonly<Record<string, unknown>>;

export function valuesOf(tree: RawSettings): Values {
  const all = [...FIELDS.keys()].map((setting) => [setting, valueAt(tree, setting.split('.'))] as const);
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

export function treeOf(values: Values): RawSettings {
  return Object.entries(values)
    .map(
      ([name, value]) =>
        name.split('.').reduceRight((inner, key) => ({ [key]: inner }), value) as RawSettings,
    )
    .reduce(merge, {});
}

/** As a node.yaml. */
export function yamlOf(values: Values): string {
  return stringify({ version: 1, ...treeOf(values) }, { lineWidth: 0, aliasDuplicateObjects: false });
}

export function only(values: Values, isWanted: (setting: string) => boolean): Values {
  return Object.fromEntries(Object.entries(values).filter(([setting]) => isWanted(setting)));
}

/** The settings that were added, changed or removed, sorted. */
export function changedBetween(before: Values, after: Values): string[] {
  return Object.keys({ ...before, ...after })
    .filter((setting) => !isDeepStrictEqual(before[setting], after[setting]))
    .sort();
}

/** `mesh.port` is within `mesh`, and within itself. */
export function isWithin(setting: string, section: string): boolean {
  return `${setting}.`.startsWith(`${section}.`);
}
