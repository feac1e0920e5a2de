import { unknownSetting } from '../../base/config/edits.ts';
import type { Origin } from '../../base/config/layers.ts';
import { FIELDS } from '../../base/config/scope.ts';
import { isWithin, only, yamlOf } from '../../base/config/values.ts';
import { AgentError } from '../../base/errors.ts';
import { table } from '../../base/terminal/table.ts';
import { readAllSettings } from '../../node/status/settings-files.ts';
import {
  configHistory,
  type HistoryEntry,
  readConfig,
  type ShownSettings,
  showConfig,
  shownSettings,
} from '../operations/config.ts';
import { type Context, call, type Options, printResult } from './context.ts';

interface ShowOptions extends Options {
  readonly origin?: boolean;
  readonly cluster?: boolean;
}

/** @throws AgentError `config.invalid` */
export async function configShow(
  context: Context,
  options: ShowOptions,
  [name]: readonly string[],
): Promise<void> {
  const isAsked = (setting: string) => name === undefined || isWithin(setting, name);
  if (name !== undefined && ![...FIELDS.keys()].some(isAsked)) throw unknownSetting(name);
  if (options.cluster) {
    const { number, values } = await call(context, readConfig);
    printResult(context, options, { revision: number, values: only(values, isAsked) }, (it) =>
      yamlOf(it.values),
    );
    return;
  }
  const shown = await inForce(context);
  const settings = shown.settings.filter(({ setting }) => isAsked(setting));
  const ignored = shown.ignored.filter(({ setting }) => isAsked(setting));
  printResult(context, options, { ...shown, settings, ignored }, (it) => {
    if (options.origin) return withOrigins(it, context.paths.config);
    if (FIELDS.has(name ?? '')) return wordFor(settings[0]?.value ?? '');
    return yamlOf(Object.fromEntries(settings.map(({ setting, value }) => [setting, value])));
  });
}

export async function history(context: Context, options: Options): Promise<void> {
  printResult(context, options, await call(context, configHistory), (it) =>
    it.history.length === 0
      ? "the cluster's settings have never been changed"
      : table(['REVISION', 'TIME', 'BY', 'STATE', 'CHANGE'], it.history.flatMap(rowsOf)).join('\n'),
  );
}

async function inForce(context: Context): Promise<ShownSettings> {
  try {
    return await call(context, showConfig);
  } catch (error) {
    if (!(error instanceof AgentError && error.exit === 'notRunning')) throw error;
    const read = await readAllSettings(context.paths, context.environment);
    if (read.sources === undefined) throw error;
    context.print('stderr', 'warning: the agent does not answer; showing the settings on the disk\n');
    return shownSettings(read);
  }
}

function withOrigins({ settings, ignored }: ShownSettings, file: string): string {
  const place = (origin: Origin) => (origin === 'file' ? file : origin);
  const rows = settings.map(({ setting, value, origin, overrides }) => {
    const others = overrides.map((it) => `  (${place(it.origin)} has ${wordFor(it.value)})`);
    return [setting, place(origin), `${wordFor(value)}${others.join('')}`];
  });
  const unused = ignored.map(({ setting, origin, reason }) => [setting, origin, `(ignored: ${reason})`]);
  return table(['SETTING', 'ORIGIN', 'VALUE'], [...rows, ...unused]).join('\n');
}

function rowsOf({ revision, at, by, state, changes, reason }: HistoryEntry): string[][] {
  const head = [String(revision), at.replace(/\.\d+Z$/, 'Z'), by, state];
  const lines = changes.map(({ setting, value }) =>
    value === undefined ? `unset ${setting}` : `${setting}=${wordFor(value)}`,
  );
  if (reason !== undefined) lines.push(`(${reason})`);
  return lines.map((line, index) => [...head.map((cell) => (index === 0 ? cell : '')), line]);
}

/** As `config set` takes it. */
function wordFor(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value);
}
