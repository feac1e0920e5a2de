import * as path from 'node:path';
import { parsePublicKey, publicKeyText } from '../../agent/node/release/minisign.ts';
import { RELEASE_KEY_NAME } from '../../agent/node/release/trust.ts';
import { checkDocument } from '../../settings/check.ts';
import type { Mistake, PlacedMistake } from '../../settings/mistakes.ts';
import { saidOfNetwork } from '../../settings/network-config.ts';
import { readText } from '../../settings/text.ts';
import { readYaml } from '../../settings/yaml.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND, files, places } from '../host.ts';
import { secretByName, secretIn } from '../secrets.ts';
import { accountMistakes } from './account-checks.ts';
import { crossChecks } from './cross-checks.ts';
import type { DefinedFile, Definition } from './definition.ts';
import { readEnvironments } from './environments.ts';
import { invalidDocument, readDocumentFile } from './invalid-document.ts';
import { readRepositories } from './repositories.ts';
import { definitionSchema, type Settings } from './schema.ts';

export const DEFINITION_NAME = 'cluster.yaml';
const LARGEST_SOURCE = 1 << 20;
const DEFINITION = {
  name: 'definition',
  create: `pass another file with --definition, or create one: ${COMMAND} init`,
  manual: `${COMMAND} schema`,
} as const;

/**
 * The definition: `file`, else `cluster.yaml` in the current folder, else the built-in default.
 *
 * @throws OperatorError `definition.missing`, `definition.invalid` (every mistake with its place), `file.*`
 */
export async function loadDefinition(file?: string): Promise<Definition> {
  const found = file ?? ((await files.exists(DEFINITION_NAME)) ? DEFINITION_NAME : undefined);
  if (found === undefined)
    return { ...definitionSchema.parse({}), files: [], environments: [], origin: 'the built-in default' };
  const bytes = await readDocumentFile(found, DEFINITION);
  const checked = checkDefinition(bytes);
  if ('mistakes' in checked) throw invalidDocument(found, checked.mistakes, DEFINITION);
  const sources = await readSources(checked.settings, path.dirname(found));
  const misread = sources.flatMap((source, index) =>
    typeof source === 'string'
      ? [
          {
            path: ['files', index, checked.settings.files[index]?.source === undefined ? 'path' : 'source'],
            text: source,
            place: checked.placeOf(['files', index, 'source']),
          },
        ]
      : [],
  );
  const large = await placeLargeFiles(checked.settings, path.dirname(found));
  const locks = await readEnvironments(checked.settings.environments, path.dirname(found));
  const apt = await readRepositories(checked.settings.base.repositories, path.dirname(found));
  const mistakes = [
    ...misread,
    ...[...large.missing, ...locks.mistakes, ...apt.mistakes].map((mistake) => ({
      ...mistake,
      place: checked.placeOf(mistake.path),
    })),
  ];
  if (mistakes.length > 0) throw invalidDocument(found, mistakes, DEFINITION);
  return {
    ...checked.settings,
    ...large.settings,
    repositories: apt.repositories,
    files: [...sources.filter((source) => typeof source !== 'string'), ...releaseKeyFiles(checked.settings)],
    environments: locks.environments,
    origin: found,
  };
}

/** The bytes of a definition as settings, or every mistake in them. Pure. */
export function checkDefinition(bytes: Uint8Array):
  | {
      readonly settings: Settings;
      readonly placeOf: (path: readonly PropertyKey[]) => { line: number; column: number };
    }
  | { readonly mistakes: readonly PlacedMistake[] } {
  const document = readYaml(bytes);
  if (document.empty) {
    const text = 'the file is empty: expected at least a name, such as name: my-cluster';
    return { mistakes: [{ path: [], text, place: { line: 1, column: 1 } }] };
  }
  const checked = checkDocument(document, definitionSchema, {
    versioned: true,
    showFound: true,
    more: (value) => [...crossChecks(value), ...accountMistakes(value)],
    say: (mistake) => (mistake.path[1] === 'network' ? saidOfNetwork(mistake) : mistake),
  });
  if (checked.mistakes !== undefined) return { mistakes: checked.mistakes };
  return { settings: checked.settings, placeOf: document.placeOf };
}

/** The public release key reaches images and adopted machines as one more file. */
function releaseKeyFiles({ release }: Settings): DefinedFile[] {
  const key = parsePublicKey(release.public_key ?? '');
  if (typeof key === 'string') return [];
  return [{ path: `/etc/clusteros/${RELEASE_KEY_NAME}`, mode: 0o644, text: publicKeyText(key) }];
}

function noSecret(file: string, secret: string): string {
  return `${file} is ${secret}: secrets belong in the seed, not in an image`;
}

/** The files that the build takes as they are, by their absolute paths, and which of them do not exist. */
async function placeLargeFiles({ k3s, images, layers }: Settings, folder: string) {
  const isUrl = (source: string) => /^https?:\/\//.test(source);
  const place = (source?: string) => source && (isUrl(source) ? source : path.resolve(folder, source));
  const settings = {
    k3s: { ...k3s, binary: place(k3s.binary), images: place(k3s.images) },
    images: images.map((source) => path.resolve(folder, source)),
  };
  const named = [
    { path: ['k3s', 'binary'], file: settings.k3s.binary },
    { path: ['k3s', 'images'], file: settings.k3s.images },
    ...settings.images.map((file, index) => ({ path: ['images', index], file })),
  ];
  const missing: Mistake[] = [];
  for (const { path: at, file } of layers.k3s ? named : []) {
    if (file === undefined || isUrl(file) || (await files.statOrUndefined(file))?.isFile()) continue;
    missing.push({ path: at, text: `file ${file} not found` });
  }
  return { missing, settings };
}

/** Each file with its text, or in words why its source cannot be used. */
async function readSources(settings: Settings, folder: string): Promise<(DefinedFile | string)[]> {
  return Promise.all(
    settings.files.map(async ({ path: target, mode, text, source }): Promise<DefinedFile | string> => {
      const bits = Number.parseInt(mode, 8);
      if (source === undefined) {
        const secret = secretByName(target) ?? secretIn(Buffer.from(text ?? ''));
        return secret === undefined
          ? { path: target, mode: bits, text: text ?? '' }
          : noSecret(target, secret);
      }
      const file = path.resolve(folder, source);
      try {
        const status = await files.statOrUndefined(file);
        if (status?.isDirectory()) return `expected a file to copy, but ${file} is a folder; list its files`;
        if (!status?.isFile()) return `file ${file} not found`;
        // Of what is no text, such as MUNGE's key, the name says more than the bytes; a link has its target's name too.
        const named = [file, await places.realPlace(file), target].map(secretByName).find(Boolean);
        if (named !== undefined) return noSecret(file, named);
        if (status.size > LARGEST_SOURCE) return `expected at most 1 MiB, but ${file} is larger`;
        const { text: content, reason } = readText(await files.readBytes(file));
        if (content === undefined) return `${reason} in ${file}`;
        const secret = secretIn(Buffer.from(content));
        if (secret !== undefined) return noSecret(file, secret);
        return { path: target, mode: bits, text: content };
      } catch (error) {
        return error instanceof OperatorError ? error.message : `${file} is not valid UTF-8`;
      }
    }),
  );
}
