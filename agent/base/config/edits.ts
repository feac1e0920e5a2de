/** An operator's change to a set of cluster-wide settings. Pure. */
import * as z from 'zod';
import { dotted, nearestWord } from '../../../settings/mistakes.ts';
import { readYaml } from '../../../settings/yaml.ts';
import { AgentError } from '../errors.ts';
import { checkSettings, readDocument } from './document.ts';
import { type Layers, mergeLayers } from './layers.ts';
import { type ConfigProblem, configError } from './problems.ts';
import { FIELDS, isShared, whyNotShared } from './scope.ts';
import { changedBetween, isWithin, only, treeOf, type Values, valuesOf } from './values.ts';

/** As JSON. Half of what a request to the agent may have. */
export const MOST_SETTINGS_BYTES = 32 * 1024;

export const editSchema = z.strictObject({
  /** All settings, by their dotted names. */
  replace: z.record(z.string(), z.unknown()).optional(),
  /** Names, and values as typed. */
  set: z.array(z.tuple([z.string(), z.string()])).optional(),
  /** Settings, sections, or keys of a map. */
  unset: z.array(z.string()).optional(),
});
export type Edit = z.infer<typeof editSchema>;

/**
 * The settings after an edit. Those of a newer agent stay, unless `unset` names them.
 *
 * @throws AgentError `config.invalid`, `config.too-large`
 */
export function edited(before: Values, { replace, set = [], unset = [] }: Edit): Values {
  refuse(
    Object.keys(replace ?? {})
      .filter((name) => !isShared(name))
      .map(notSettable),
  );
  const base = replace === undefined ? before : { ...only(before, (name) => !isShared(name)), ...replace };
  const after = set.reduce(withValue, unset.reduce(without, base));
  refuseLarge(after);
  refuseConflicts({}, 'cluster', before, after);
  return after;
}

/** Refuse mistakes that a change of one layer adds. @throws AgentError `config.invalid` */
export function refuseConflicts(
  layers: Layers,
  origin: 'cluster' | 'local',
  before: Values,
  after: Values,
): void {
  const mistakesOf = (values: Values) =>
    checkSettings(mergeLayers({ ...layers, [origin]: only(values, isShared) })).map(({ said }) => said);
  const changed = changedBetween(before, after);
  // A newer agent may have allowed a value that this one does not.
  const old = mistakesOf(before).filter(({ setting }) => !changed.some((name) => setting.startsWith(name)));
  const added = mistakesOf(after).filter(({ setting }) => !old.some((it) => it.setting === setting));
  refuse(added.map((said) => ({ source: '', ...said })));
}

/** The settings of a file that has only cluster-wide ones. @throws AgentError `config.invalid`, `config.too-large` */
export function sharedValuesIn(file: string, content: Uint8Array): Values {
  const { raw, problems, place } = readDocument(file, content);
  const values = valuesOf(raw);
  const others = Object.keys(values).filter((name) => !isShared(name));
  const hint = others.length > 0 ? ', or start from node-agent config show --cluster' : '';
  refuse(
    [
      ...problems,
      ...others.map((name) => ({ ...notSettable(name), source: file, ...place(name.split('.')) })),
    ],
    hint,
  );
  refuseLarge(values);
  return values;
}

export function unknownSetting(name: string): AgentError {
  return configError([notSettable(name)], 'list the settings with node-agent config show --origin');
}

function withValue(values: Values, [name, text]: readonly [string, string]): Values {
  const { setting, key } = placeOf(name);
  const readings = readingsOf(text).map((value) =>
    key === '' ? value : { ...mapIn(values[setting]), ...treeOf({ [key]: value }) },
  );
  const issuesOf = (value: unknown) => FIELDS.get(setting)?.safeParse(value).error?.issues ?? [];
  const value =
    readings.find((it) => issuesOf(it).length === 0) ??
    readings.find((it) => issuesOf(it).every(({ code }) => code !== 'invalid_type'));
  return { ...values, [setting]: value ?? readings[0] };
}

function without(values: Values, name: string): Values {
  const known = [...Object.keys(values), ...[...FIELDS.keys()].filter(isShared)];
  if (known.some((it) => isWithin(it, name))) return only(values, (it) => !isWithin(it, name));
  const { setting, key } = placeOf(name);
  if (!Object.hasOwn(mapIn(values[setting]), key)) return values;
  return { ...values, [setting]: only(mapIn(values[setting]), (it) => it !== key) };
}

/** What a word of the command line can mean; the setting's schema picks one. */
function readingsOf(text: string): unknown[] {
  const { value, mistakes } = readYaml(Buffer.from(`value: ${text}`));
  const parsed = mistakes.length === 0 ? (mapIn(value).value ?? text) : text;
  if (/^[[{"']/.test(text)) return [parsed];
  return text === '' ? ['', []] : [text, parsed, [text], text.split(/\s*,\s*/)];
}

/** The setting that a name means, and the key in it if the name goes on. */
function placeOf(name: string): { setting: string; key: string } {
  const setting = [...FIELDS.keys()].find((it) => isWithin(name, it)) ?? name;
  if (!isShared(setting)) refuse([notSettable(setting)]);
  return { setting, key: name.slice(setting.length + 1) };
}

function mapIn(value: unknown): Values {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Values) : {};
}

function notSettable(name: string): ConfigProblem {
  const all = [...FIELDS.keys()];
  const about = { source: '', setting: dotted([name]) };
  const inside = all.filter((it) => isShared(it) && isWithin(it, name));
  const expectation =
    whyNotShared(name) ?? (inside[0] && `is a section; expected a setting such as ${inside[0]}`);
  if (expectation !== undefined) return { ...about, expectation };
  const nearest = all.find((it) => it.endsWith(`.${name}`)) ?? nearestWord(name, all);
  return { ...about, expectation: 'unknown setting', nearest };
}

function refuse(problems: readonly ConfigProblem[], hint = ''): void {
  if (problems.length > 0)
    throw configError(problems, `correct or remove these settings${hint}; nothing was changed`);
}

function refuseLarge(values: Values): void {
  if (Buffer.byteLength(JSON.stringify(values)) <= MOST_SETTINGS_BYTES) return;
  throw new AgentError({
    code: 'config.too-large',
    exit: 'usage',
    message: `the settings are too large: expected at most ${MOST_SETTINGS_BYTES / 1024} KiB`,
    fix: 'move long lists to node: in cluster.yaml',
  });
}
