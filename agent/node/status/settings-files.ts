/** Reads every source of a node's settings. */
import * as path from 'node:path';
import { readDocument, readKnownPart, type Source } from '../../base/config/document.ts';
import { MOST_SETTINGS_BYTES } from '../../base/config/edits.ts';
import { readEnvironment } from '../../base/config/environment.ts';
import { addLayer, type Layers, mergeLayers, type Skipped } from '../../base/config/layers.ts';
import type { ConfigProblem } from '../../base/config/problems.ts';
import { type Resolved, resolveSettings } from '../../base/config/resolve.ts';
import { isShared } from '../../base/config/scope.ts';
import { type Settings, settingsSchema } from '../../base/config/settings.ts';
import { only, valuesOf } from '../../base/config/values.ts';
import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import type { Environment, Paths } from '../../base/paths.ts';
import { type CopyRecord, copyRecord, NO_SETTINGS, type Revision } from '../../base/records/settings.ts';
import { OFFER_LIMIT } from '../seed/judge.ts';
import { heldSettingsFile, inventoryFile, localSettingsFile } from '../seed/store.ts';

/** The valid settings, and what is wrong in the current files. */
export type SettingsFacts =
  | Resolved
  | { readonly settings: Settings; readonly problems: readonly ConfigProblem[] };

/** What the valid settings were made from. */
export interface SettingsSources {
  readonly layers: Layers;
  readonly revision: Revision;
  readonly skipped: readonly Skipped[];
}

/**
 * @param wanted of the cluster; the copy on the disk when absent
 * @param before stands in for a file that has a mistake now, so that the cluster's changes still arrive
 */
export async function readAllSettings(
  paths: Paths,
  environment: Environment,
  wanted?: Revision,
  before?: Layers,
): Promise<{ readonly settings: SettingsFacts; readonly sources?: SettingsSources }> {
  const file = await readSource(paths.config, false);
  const seed = await readSource(heldSettingsFile(paths.state), true);
  const inventory = await readSource(inventoryFile(paths.state), true);
  const local = await readSource(localSettingsFile(paths.state), true);
  const variables = readEnvironment(environment);
  const own = resolveSettings([file, seed, variables]);
  const problems = [
    ...[file, seed, inventory, local].flatMap(({ unknown }) => unknown),
    ...[own, inventory, local].flatMap((it) => it.problems ?? []),
  ];
  if (own.problems !== undefined && before === undefined) return { settings: { problems } };
  const valuesIn = (source: Source, origin: keyof Layers, found = source.problems) =>
    found.length === 0 ? valuesOf(source.raw) : (before?.[origin] ?? {});
  let layers: Layers = {
    file: valuesIn(file, 'file', own.problems),
    seed: valuesIn(seed, 'seed', own.problems),
    environment: valuesIn(variables, 'environment', own.problems),
  };
  const revision = wanted ?? (await loadCopy(paths.state)).kept;
  const skipped: Skipped[] = [];
  for (const [origin, values] of [
    ['inventory', valuesIn(inventory, 'inventory')],
    ['local', valuesIn(local, 'local')],
    ['cluster', only(revision.values, isShared)],
  ] as const) {
    const added = addLayer(layers, origin, values);
    layers = added.layers;
    skipped.push(...added.skipped);
  }
  for (const setting of Object.keys(revision.values).filter((name) => !isShared(name)))
    skipped.push({ setting, origin: 'cluster', reason: 'requires a newer agent' });
  const settings = settingsSchema.parse(mergeLayers(layers));
  return {
    settings: problems.length === 0 ? { settings } : { settings, problems },
    sources: { layers, revision, skipped },
  };
}

/** A missing or damaged copy is an empty one: the cluster has the original. */
export async function loadCopy(state: string): Promise<CopyRecord> {
  return (
    (await readRecord(copyFile(state), 4 * MOST_SETTINGS_BYTES, copyRecord)) ?? {
      version: 1,
      kept: NO_SETTINGS,
    }
  );
}

/** @throws AgentError `file.unwritable`, `disk.full` */
export async function saveCopy(state: string, copy: CopyRecord): Promise<void> {
  await files.writeDurable(copyFile(state), `${JSON.stringify(copy)}\n`, 0o600);
}

function copyFile(state: string): string {
  return path.join(state, 'cluster-settings.json');
}

/**
 * Keys of a newer agent are reported, and the rest of the file counts. Not so after a typing error: a node must not
 * form a cluster with the default of a misspelt `mesh.range`.
 *
 * @param wasChecked by the agent that stored it, so it has no typing error
 */
async function readSource(
  name: string,
  wasChecked: boolean,
): Promise<Source & { readonly unknown: readonly ConfigProblem[] }> {
  const empty = { name, raw: {}, problems: [], unknown: [], place: () => ({}) };
  try {
    const found = await files.readLimited(name, OFFER_LIMIT);
    if (found === undefined) return empty;
    const source = readDocument(name, found.bytes);
    const { problems } = source;
    const mayBeNewer = problems.length > 0 && (wasChecked || problems.every(({ nearest }) => !nearest));
    const raw = mayBeNewer ? readKnownPart(found.bytes) : undefined;
    return raw === undefined
      ? { ...source, unknown: [] }
      : { ...source, raw, problems: [], unknown: problems };
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return { ...empty, problems: [{ source: name, setting: '', expectation: error.message }] };
  }
}
