/** Which variables a host has. Source: Ansible's guides "How variables are merged" and "Variable precedence". Pure. */
import {
  type AnsibleHost,
  type AnsibleInventory,
  type InventoryMistake,
  mistakeAt,
  type Variable,
  type Variables,
} from './model.ts';

/** The files in group_vars and host_vars, by `group_vars/NAME` and `host_vars/NAME`; later ones win. */
export type VariableFiles = ReadonlyMap<string, readonly Variables[]>;

const DEEPEST = 40;

/** For each group the longest way up to `all`; or the mistake of a group that contains itself. */
export function depthsOf({ groups }: AnsibleInventory): ReadonlyMap<string, number> | InventoryMistake {
  const depths = new Map([['all', 0]]);
  const depthOf = (name: string, below: number): number => {
    const known = depths.get(name);
    if (known !== undefined || below > DEEPEST) return known ?? Number.POSITIVE_INFINITY;
    // A way that comes back here is endless.
    depths.set(name, Number.POSITIVE_INFINITY);
    const parents = [...(groups.get(name)?.parents ?? [])];
    const depth = 1 + Math.max(0, ...parents.map((parent) => depthOf(parent, below + 1)));
    depths.set(name, depth);
    return depth;
  };
  for (const [name, { origin, parents }] of groups)
    if (depthOf(name, 0) > DEEPEST || (name === 'all' && parents.size > 0))
      return mistakeAt(
        origin(),
        `expected groups that do not contain themselves, at most ${DEEPEST} levels deep`,
      );
  return depths;
}

/** All groups of a host, from the one whose variables count least: by depth, then priority, then name. */
export function groupsOf(
  host: AnsibleHost,
  { groups }: AnsibleInventory,
  depths: ReadonlyMap<string, number>,
): string[] {
  const own = [...host.groups].filter((name) => name !== 'all' && name !== 'ungrouped');
  const all = new Set(['all', ...(own.length === 0 ? ['ungrouped'] : own)]);
  for (const name of all) for (const parent of groups.get(name)?.parents ?? []) all.add(parent);
  const priority = (name: string) =>
    Number(groups.get(name)?.variables.get('ansible_group_priority')?.value ?? 1);
  const depth = (name: string) => depths.get(name) ?? 0;
  return [...all].sort(
    (one, other) => depth(one) - depth(other) || priority(one) - priority(other) || (one < other ? -1 : 1),
  );
}

/** Looks up the variable that counts for a host. @param groups by {@link groupsOf} */
export function variablesOf(
  name: string,
  groups: readonly string[],
  inventory: AnsibleInventory,
  files: VariableFiles,
): (key: string) => Variable | undefined {
  const layers = [
    ...groups.map((group) => inventory.groups.get(group)?.variables),
    ...groups.flatMap((group) => files.get(`group_vars/${group}`) ?? []),
    ...(inventory.hosts.get(name)?.variables ?? []),
    ...(files.get(`host_vars/${name}`) ?? []),
  ].filter((layer) => layer?.size);
  return (key) => layers.findLast((layer) => layer?.has(key))?.get(key);
}
