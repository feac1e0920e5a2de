/**
 * Ordering cycles among the units that a boot starts. systemd breaks one by dropping a unit of its choice, and goes on:
 * the machine then lacks SSH, its network or its agent.
 */
import type { ImageFiles, TreeFault } from './image-files.ts';
import { type Dependency, dependenciesOf, hasDefaults } from './unit-dependencies.ts';
import { unitFiles } from './unit-files.ts';

interface Unit {
  readonly hasDefaults: boolean;
  /** On units by their own names. */
  readonly dependencies: readonly Dependency[];
}

/** For each unit, those that it waits for, and why. */
type Order = ReadonlyMap<string, ReadonlyMap<string, string>>;

/** Templates can name ever new instances. A system starts some hundred units. */
const MOST_UNITS = 5_000;
/** Units of these types come from the running system, or from /etc/fstab. */
const WITHOUT_FILE = /\.(device|mount|slice|swap)$/;

/** @param system what boots from these files, as the subject of a sentence */
export async function orderFaults(image: ImageFiles, system: string): Promise<TreeFault[]> {
  const order = orderOf(startable(await wantedUnits(image)));
  const cycle = shortestCycle(order);
  if (cycle === undefined) return [];
  const steps = cycle.map((unit, at) => {
    const earlier = cycle[(at + 1) % cycle.length] ?? '';
    return `\n  ${unit} starts after ${earlier}: ${order.get(unit)?.get(earlier)}`;
  });
  return [
    {
      cause: `${system} has an ordering cycle, and systemd would skip one of these units:${steps.join('')}`,
      fix: 'remove one of these Before= or After=, or give a unit that must start early DefaultDependencies=no; under files: in the definition, /etc/systemd/system/UNIT replaces the unit of a package',
    },
  ];
}

/** A condition that fails does not take a unit out: systemd looks for cycles first. */
async function wantedUnits(image: ImageFiles): Promise<ReadonlyMap<string, Unit>> {
  const { nameOf, settingsOf } = unitFiles(image);
  const units = new Map<string, Unit>();
  const wanted = new Set([nameOf('default.target')]);
  for (const name of wanted) {
    const settings = await settingsOf(name);
    if (settings === undefined) continue;
    const dependencies = dependenciesOf(name, settings).map((it) => ({ ...it, unit: nameOf(it.unit) }));
    units.set(name, { hasDefaults: hasDefaults(settings), dependencies });
    for (const unit of startedBy(dependencies)) if (wanted.size < MOST_UNITS) wanted.add(unit);
  }
  return units;
}

/** Without the units that require a masked or absent one, and without what only those want. The first unit starts the rest. */
function startable(wanted: ReadonlyMap<string, Unit>): ReadonlyMap<string, Unit> {
  const possible = new Map(wanted);
  const isUnmet = ({ kind, unit }: Dependency) =>
    kind === 'requires' && !possible.has(unit) && !WITHOUT_FILE.test(unit);
  for (let before = 0; before !== possible.size; ) {
    before = possible.size;
    for (const [name, { dependencies }] of possible) if (dependencies.some(isUnmet)) possible.delete(name);
  }
  const reached = new Set(wanted.keys().take(1));
  for (const name of reached)
    for (const unit of startedBy(possible.get(name)?.dependencies ?? [])) reached.add(unit);
  return new Map([...possible].filter(([name]) => reached.has(name)));
}

function startedBy(dependencies: readonly Dependency[]): string[] {
  return dependencies.filter(({ kind }) => kind === 'wants' || kind === 'requires').map(({ unit }) => unit);
}

function orderOf(units: ReadonlyMap<string, Unit>): Order {
  const order = new Map([...units.keys()].map((name) => [name, new Map<string, string>()]));
  const add = (later: string, earlier: string, reason: string) => {
    const waits = order.get(later);
    if (later !== earlier && units.has(earlier) && !waits?.has(earlier)) waits?.set(earlier, reason);
  };
  for (const [name, { dependencies }] of units) {
    for (const { kind, unit, reason } of dependencies) {
      if (kind === 'after') add(name, unit, reason);
      if (kind === 'before') add(unit, name, reason);
    }
  }
  // A target waits for what it starts, unless that is ordered after it: systemd.target(5).
  for (const [name, target] of units) {
    if (!name.endsWith('.target') || !target.hasDefaults) continue;
    for (const unit of startedBy(target.dependencies))
      if (units.get(unit)?.hasDefaults && !order.get(unit)?.has(name))
        add(name, unit, `default dependency of ${name}, which starts it`);
  }
  return order;
}

/** The shortest one shows the mistake with the fewest bystanders. Each unit in it waits for the next. */
function shortestCycle(order: Order): string[] | undefined {
  const cycles = unordered(order).map((unit) => cycleThrough(order, unit) ?? []);
  return cycles.filter((cycle) => cycle.length > 0).sort((one, other) => one.length - other.length)[0];
}

/** What is left after taking away, again and again, the units that wait for nothing: cycles, and what waits for them. */
function unordered(order: Order): string[] {
  const left = new Set(order.keys());
  for (let before = 0; before !== left.size; ) {
    before = left.size;
    for (const unit of left)
      if (
        !order
          .get(unit)
          ?.keys()
          .some((earlier) => left.has(earlier))
      )
        left.delete(unit);
  }
  return [...left].sort();
}

function cycleThrough(order: Order, start: string): string[] | undefined {
  const ways = new Map([[start, [start]]]);
  for (const [unit, way] of ways) {
    for (const earlier of order.get(unit)?.keys() ?? []) {
      if (earlier === start) return way;
      if (!ways.has(earlier)) ways.set(earlier, [...way, earlier]);
    }
  }
  return undefined;
}
