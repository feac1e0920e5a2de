/** Finds and reads units as systemd does: systemd.unit(5), systemd.syntax(7). Generators do not run. */
import * as path from 'node:path';
import type { ImageFiles } from './image-files.ts';

export interface UnitSetting {
  /** With its section: `Unit.After`. */
  readonly key: string;
  readonly value: string;
  /** The file or link that says so. */
  readonly file: string;
}

interface UnitFiles {
  /** The unit's own name, for an alias too. */
  readonly nameOf: (name: string) => string;
  /** Its file, then its drop-ins, then the links that add dependencies; undefined when it is absent or masked. */
  readonly settingsOf: (name: string) => Promise<readonly UnitSetting[] | undefined>;
}

/** The first one wins. */
const SEARCH_PATH = [
  '/etc/systemd/system',
  '/usr/local/lib/systemd/system',
  '/usr/lib/systemd/system',
  '/lib/systemd/system',
];
const LINK_FOLDERS = { wants: 'Unit.Wants', requires: 'Unit.Requires', upholds: 'Unit.Upholds' };
const MOST_ALIASES = 8;

export function unitFiles(image: ImageFiles): UnitFiles {
  const folders = [...new Set(SEARCH_PATH.flatMap((folder) => image.realPath(folder) ?? []))];
  const { files, aliases } = entriesIn(image, folders);
  const nameOf = (given: string) => {
    let name = given;
    for (let hops = 0; hops < MOST_ALIASES && !files.has(name); hops++) {
      const next = aliases.get(name) ?? aliases.get(templateOf(name));
      if (next === undefined) break;
      name = next.replace('@.', () => `@${partsOf(name).instance}.`);
    }
    return name;
  };
  const present = new Set(folders.flatMap((folder) => image.list(folder).map((name) => `${folder}/${name}`)));
  const aliasesOf = Map.groupBy(aliases.keys(), nameOf);
  const isMask = (file: string) => image.realPath(file) === '/dev/null' || image.stat(file)?.size === 0;

  /** Of the files of one name in the unit's folders with this suffix, the one that counts. Sorted by that name. */
  const additions = (name: string, suffix: string) => {
    const names = [name, ...(aliasesOf.get(name) ?? [])];
    const places = [...names.map(widerNames), [partsOf(name).type]].flatMap((stems) =>
      folders.flatMap((folder) => stems.map((stem) => `${folder}/${stem}.${suffix}`)),
    );
    const found = places
      .filter((place) => present.has(place))
      .flatMap((place) => image.list(place).map((entry) => [entry, `${place}/${entry}`] as const));
    return [...new Map(found.reverse())]
      .sort(([one], [other]) => (one < other ? -1 : 1))
      .filter(([, file]) => !isMask(file));
  };

  return {
    nameOf,
    async settingsOf(name) {
      const file = files.get(name) ?? files.get(templateOf(name));
      if (file === undefined || image.stat(file)?.kind !== 'file' || isMask(file)) return undefined;
      const dropIns = additions(name, 'd').filter(([entry]) => entry.endsWith('.conf'));
      const settings: UnitSetting[] = [];
      for (const each of [file, ...dropIns.map(([, dropIn]) => dropIn)])
        settings.push(...settingsIn(await image.text(each), each));
      for (const [suffix, key] of Object.entries(LINK_FOLDERS))
        for (const [value, link] of additions(name, suffix))
          if (image.lstat(link)?.kind === 'symlink') settings.push({ key, value, file: link });
      return settings;
    },
  };
}

export function settingsIn(text: string, file: string): UnitSetting[] {
  const lines = text.split(/\r\n?|\n/).filter((line) => !/^\s*[#;]/.test(line));
  const settings: UnitSetting[] = [];
  let section = '';
  for (const line of lines.join('\n').replaceAll('\\\n', ' ').split('\n')) {
    section = /^\[(.+)\]$/.exec(line.trim())?.[1] ?? section;
    const at = line.indexOf('=');
    if (at > 0)
      settings.push({
        key: `${section}.${line.slice(0, at).trim()}`,
        value: line.slice(at + 1).trim(),
        file,
      });
  }
  return settings;
}

/** `getty@tty1.service` has the stem `getty@tty1`, the prefix `getty`, the instance `tty1` and the type `service`. */
export function partsOf(name: string): Record<'stem' | 'prefix' | 'instance' | 'type', string> {
  const dot = name.lastIndexOf('.');
  const stem = name.slice(0, dot);
  const [prefix = '', ...rest] = stem.split('@');
  return { stem, prefix, instance: rest.join('@'), type: name.slice(dot + 1) };
}

function templateOf(name: string): string {
  const { prefix, instance, type } = partsOf(name);
  return instance === '' ? name : `${prefix}@.${type}`;
}

/** Whose drop-ins a unit gets, the closest first: `a-b@c.service`, `a-b@.service`, `a-.service`. */
function widerNames(name: string): string[] {
  const { prefix, type } = partsOf(name);
  const cut = [...prefix.matchAll(/(?<=.)-/g)].map(({ index }) => `${prefix.slice(0, index + 1)}.${type}`);
  return [...new Set([name, templateOf(name), ...cut.reverse()])];
}

/** A link into the search path is an alias of the name that it points to; any other link stands for a file. */
function entriesIn(image: ImageFiles, folders: readonly string[]) {
  const files = new Map<string, string>();
  const aliases = new Map<string, string>();
  for (const folder of folders) {
    for (const name of image.list(folder)) {
      const node = image.lstat(`${folder}/${name}`);
      if (files.has(name) || aliases.has(name) || node?.kind === 'folder') continue;
      const target = node?.target === undefined ? '/' : path.posix.resolve(folder, node.target);
      const other = path.posix.basename(target);
      if (!folders.includes(image.realPath(path.posix.dirname(target)) ?? ''))
        files.set(name, `${folder}/${name}`);
      else if (other !== name && other !== templateOf(name)) aliases.set(name, other);
    }
  }
  return { files, aliases };
}
