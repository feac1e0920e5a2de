/** The sources of a node's settings on top of each other, and where each value comes from. Pure. */
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { checkSettings, type RawSettings } from './document.ts';
import { merge } from './resolve.ts';
import { shouldAgree } from './scope.ts';
import { DEFAULT_SETTINGS, type Settings } from './settings.ts';
import { changedBetween, only, treeOf, type Values, valuesOf } from './values.ts';

/** Later ones override earlier ones. */
export const ORIGINS = ['default', 'file', 'inventory', 'seed', 'cluster', 'local', 'environment'] as const;
export type Origin = (typeof ORIGINS)[number];

export type Layers = Readonly<Partial<Record<Origin, Values>>>;

export interface Skipped {
  readonly setting: string;
  readonly origin: Origin;
  readonly reason: string;
}

export interface Explained {
  readonly setting: string;
  readonly value: unknown;
  readonly origin: Origin;
  /** Other values that lower layers have. */
  readonly overrides: { readonly origin: Origin; readonly value: unknown }[];
}

export function mergeLayers(layers: Layers): RawSettings {
  return ORIGINS.map((origin) => treeOf(layers[origin] ?? {})).reduce(merge, {});
}

/** Add a layer to valid ones, without the values that would make the whole invalid. */
export function addLayer(
  layers: Layers,
  origin: Origin,
  values: Values,
): { layers: Layers; skipped: Skipped[] } {
  const mistakeWith = (some: Values) => checkSettings(mergeLayers({ ...layers, [origin]: some }))[0]?.said;
  const settings = Object.keys(values);
  if (settings.length === 0) return { layers, skipped: [] };
  if (mistakeWith(values) === undefined) return { layers: { ...layers, [origin]: values }, skipped: [] };
  // Some settings are valid only together: whole sections first, then each alone, and again with what was taken.
  const sections = Map.groupBy(settings, (setting) => setting.replace(/\.[^.]*$/, '')).values();
  let taken: Values = {};
  for (const group of [...sections, ...[...settings, ...settings].map((setting) => [setting])]) {
    const more = { ...taken, ...only(values, (setting) => group.includes(setting)) };
    if (mistakeWith(more) === undefined) taken = more;
  }
  const skipped = changedBetween(taken, values).map((setting) => {
    const mistake = mistakeWith({ ...taken, [setting]: values[setting] });
    return { setting, origin, reason: mistake?.expectation ?? 'conflicts with other settings' };
  });
  return { layers: { ...layers, [origin]: taken }, skipped };
}

/** Each setting in force, but `users`, which has password hashes. */
export function explain(settings: Settings, layers: Layers): Explained[] {
  const defaults = valuesOf(DEFAULT_SETTINGS);
  return Object.entries(only(valuesOf(settings), (name) => name !== 'users')).map(([setting, value]) => {
    const [top, ...below] = ORIGINS.toReversed()
      .map((origin) => ({ origin, value: layers[origin]?.[setting] }))
      .filter((it) => it.value !== undefined)
      // The file of an image spells out every default.
      .filter((it) => it.origin !== 'file' || !isDeepStrictEqual(it.value, defaults[setting]));
    const overrides = below.filter(
      (it) => !isDeepStrictEqual(merge({ value }, { value: it.value }), { value }),
    );
    return { setting, value, origin: top?.origin ?? 'default', overrides };
  });
}

type Digests = Readonly<Record<string, string>>;
const digests = new WeakMap<Settings, Digests>();

/** What nodes compare: a short digest of each setting that should agree and is not at its default. */
export function digestsOf(settings: Settings): Digests {
  return digests.getOrInsertComputed(settings, () => {
    const values = valuesOf(settings);
    const changed = changedBetween(valuesOf(DEFAULT_SETTINGS), values).filter(shouldAgree);
    return Object.fromEntries(changed.map((setting) => [setting, digestOf(values[setting])]));
  });
}

function digestOf(value: unknown): string {
  const isMap = typeof value === 'object' && value !== null && !Array.isArray(value);
  const text = JSON.stringify([isMap ? Object.entries(value).sort() : value]);
  return createHash('sha256').update(text).digest('hex').slice(0, 6);
}
