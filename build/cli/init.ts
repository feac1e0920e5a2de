import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { pathToFileURL } from 'node:url';
import { seedFiles } from '../../firstboot/seed.ts';
import { encodingOf } from '../../settings/text.ts';
import { writeVolume } from '../assemble/seed/volume.ts';
import { DEFINITION_NAME, loadDefinition } from '../definition/load.ts';
import { SECRET_KEY_NAME } from '../definition/schema.ts';
import { definitionTemplate } from '../definition/template.ts';
import { OperatorError } from '../errors.ts';
import { fileSystemName, MODELESS_FIX } from '../file-systems.ts';
import { COMMAND, files, pasteable, places } from '../host.ts';
import { assertMayFill, assertMayWrite, writeOutput } from '../may-write.ts';
import type { Register } from './context.ts';
import { releaseKeyBeside } from './init-release-key.ts';
import { IGNORE_HEADING, keepOutOfGit } from './out-of-git.ts';
import { SCHEMA_FILE } from './schema.ts';
import { KEY_NAME, SEED_INTENT, seedInput } from './seed.ts';

/** FAT, for it can be edited by hand. */
const SEED_NAME = 'seed.img';
/** What must never reach a repository: the keys, and the seeds that carry one. */
const IGNORED = [KEY_NAME, SECRET_KEY_NAME, 'backup.key', 'seed/', 'seed.iso', 'seed.img'] as const;

interface InitResult {
  readonly folder: string;
  readonly written: readonly string[];
  readonly kept: readonly string[];
  /** Why no seed was written: a program is not installed, or there is a seed that we must not replace. */
  readonly seedMissing?: string;
}

export const registerInit: Register = (program, context) => {
  program
    .command('init')
    .argument('[dir]', 'the folder, created if missing', '.')
    .description(
      'create a commented definition, a cluster key, a release key, a seed, and a .gitignore for the secrets',
    )
    .option('--force', 'replace an existing definition; a key is never replaced')
    .action(async (dir: string, { force }: { force?: boolean }) => {
      const result = await initialise(path.resolve(dir), force === true, context.signal);
      if (result.seedMissing !== undefined)
        context.note(`clusteros: no seed was written: ${result.seedMissing}`);
      // A file that git tracks already, or that a later rule takes back in, is not ignored.
      const [key, seed] = [path.join(result.folder, KEY_NAME), path.join(result.folder, SEED_NAME)];
      await keepOutOfGit(key, 'the cluster key', context.note);
      const secret = path.join(result.folder, SECRET_KEY_NAME);
      if (await files.exists(secret)) await keepOutOfGit(secret, 'the release key', context.note);
      if (result.written.includes(seed)) await keepOutOfGit(seed, 'the seed', context.note);
      context.answer(result, () => resultAsText(result, dir));
    });
};

/**
 * Write the files of a new cluster into a folder: all of them, or none. An edited or foreign seed is kept.
 *
 * @throws OperatorError `init.exists` when there is a definition and no `force`; `key.no-modes`; `output.*`;
 *   `file.unwritable`
 */
async function initialise(folder: string, force: boolean, signal?: AbortSignal): Promise<InitResult> {
  const place = (name: string) => path.join(folder, name);
  const [ignore, key, definition, seed] = ['.gitignore', KEY_NAME, DEFINITION_NAME, SEED_NAME].map(place) as [
    string,
    string,
    string,
    string,
  ];
  await assertMayFill(folder, { what: 'a cluster' });
  const replaces = await files.exists(definition);
  if (!force && replaces) {
    throw new OperatorError({
      code: 'init.exists',
      message: `the definition ${definition} already exists`,
      fix: 'choose another folder, or replace the definition (not the key) with --force',
    });
  }
  await assertMayWrite(ignore, { what: 'the .gitignore file', ours: () => true });
  await assertMayWrite(definition, { what: 'the definition', force });
  if (!(await files.exists(key))) await assertMayWrite(key, { what: 'the cluster key' });
  const seedStays = await standsInTheWay(seed);
  const existed = await files.exists(folder);
  // Files to remove if a later step fails: only those that did not exist before.
  const made: string[] = [];
  const written: string[] = [];
  const kept: string[] = [];
  try {
    await files.makeFolder(folder);
    if (!existed) made.push(folder);
    const keyThere = await files.exists(key);
    if (!keyThere) await assertKeepsModes(folder);
    // The key is ignored before it exists: no moment at which `git add .` would take it.
    const present = (await files.exists(ignore)) ? await files.readBytes(ignore) : undefined;
    if (present === undefined) made.push(ignore);
    const added = ignoreLines(present ?? Buffer.alloc(0), ignore);
    if (added !== '')
      await files.writeAtomic(ignore, Buffer.concat([present ?? Buffer.alloc(0), Buffer.from(added)]));
    (added === '' ? kept : written).push(ignore);

    if (keyThere) kept.push(key);
    else {
      await writeKey(key);
      made.push(key);
      written.push(key);
    }
    const pair = await releaseKeyBeside(definition);
    made.push(...pair.made);
    written.push(...pair.made);
    kept.push(...pair.kept);
    const near = path.relative(folder, SCHEMA_FILE);
    // Editors read the path up to the first blank.
    const schemaPath = /\s/.test(near) ? pathToFileURL(SCHEMA_FILE).href : near;
    const text = definitionTemplate(nameFrom(folder), schemaPath, pair.release);
    await writeOutput(definition, text, { what: 'the definition', force });
    written.push(definition);
    if (!replaces) made.push(definition);

    if (seedStays !== undefined) kept.push(seed);
    else {
      const input = await seedInput(await loadDefinition(definition), { format: 'fat', key: true });
      await writeVolume(seedFiles(input), 'fat', seed, signal);
      written.push(seed);
    }
    return { folder, written, kept, ...(seedStays === undefined ? {} : { seedMissing: seedStays }) };
  } catch (error) {
    for (const file of made.toReversed()) await files.remove(file);
    throw error;
  }
}

/** Why there is a seed already that is not replaced; undefined when one may be written. */
async function standsInTheWay(seed: string): Promise<string | undefined> {
  try {
    await assertMayWrite(seed, { ...SEED_INTENT, force: false });
    return undefined;
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    return `${error.message}. It was kept; to replace it: ${COMMAND} seed --format fat --force`;
  }
}

/** Before a key is made there. @throws OperatorError `key.no-modes` */
async function assertKeepsModes(folder: string): Promise<void> {
  if (await places.keepsModes(folder)) return;
  throw new OperatorError({
    code: 'key.no-modes',
    message: `cannot create a key in ${folder}: ${fileSystemName(await places.fileSystemOf(folder))} does not store permissions, so every user of this machine could read the key; nothing was written`,
    fix: MODELESS_FIX,
  });
}

/** 32 random bytes in base64, only for the owner. Fails when the file is there, whoever made it. */
async function writeKey(file: string): Promise<void> {
  const handle = await files.openFile(file, 'wx', 0o600);
  try {
    await handle.writeFile(`${randomBytes(32).toString('base64')}\n`);
    await handle.chmod(0o600);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/**
 * The lines that a .gitignore lacks, to be appended: its own bytes stay unchanged.
 *
 * @throws OperatorError `init.ignore` for UTF-16, which git does not read
 */
export function ignoreLines(present: Buffer, file: string): string {
  const encoding = encodingOf(present);
  if (encoding !== 'utf-8') {
    throw new OperatorError({
      code: 'init.ignore',
      message: `${file} is encoded in ${encoding.toUpperCase()}, which git cannot read, so git would not ignore the key`,
      fix: 'save it as UTF-8',
    });
  }
  const text = present.toString('latin1');
  const lines = new Set(text.split('\n').map((line) => line.trim()));
  const missing = IGNORED.filter((name) => !lines.has(name));
  if (missing.length === 0) return '';
  const separator = text === '' || text.endsWith('\n') ? '' : '\n';
  return `${separator}${IGNORE_HEADING}\n${missing.join('\n')}\n`;
}

/** A cluster's name from its folder's. */
export function nameFrom(folder: string): string {
  const words = path
    .basename(folder)
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-');
  return (
    words
      .replace(/^[^a-z]+/, '')
      .slice(0, 32)
      .replace(/-+$/, '') || 'clusteros'
  );
}

function resultAsText({ folder, written, kept }: InitResult, dir: string): string {
  const short = (file: string) => path.relative(process.cwd(), file) || file;
  const where =
    path.relative(process.cwd(), folder) === ''
      ? ''
      : ` ${pasteable(['--definition', path.join(dir, DEFINITION_NAME)])}`;
  return [
    ...written.map((file) => `wrote ${short(file)}`),
    ...kept.map((file) => `kept  ${short(file)}`),
    '',
    `Anyone with the cluster key (${KEY_NAME}) can join the cluster. Keep it safe, and never commit it.`,
    `Nodes accept only upgrades that the release key (${SECRET_KEY_NAME}) has signed. Back it up too.`,
    'Next:',
    `  ${COMMAND} plan${where}`,
    `  ${COMMAND} image${where}`,
    `  ${COMMAND} seed${where} --ssh-key ~/.ssh/id_ed25519.pub     for a seed that lets you log in`,
  ].join('\n');
}
