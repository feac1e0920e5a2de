import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { SEED_LABEL, type SeedFile, volumeId } from '../../../firstboot/seed.ts';
import { OperatorError } from '../../errors.ts';
import { COMMAND, files, run, thisMachine, tryRun } from '../../host.ts';
import { buildFat } from '../fat/build.ts';
import { imageOf, wholeImage } from '../segments.ts';
import { isFirstIso, MOST_FILES, matchesSerial, mayBeFirstFat } from './first-volumes.ts';

export const SEED_FORMATS = ['iso', 'fat'] as const;
export type SeedFormat = (typeof SEED_FORMATS)[number];

/** All time stamps of a seed: 2026-01-01, after what FAT can express (1980) and fixed. */
const EPOCH = 1_767_225_600;
/** Small enough to attach anywhere, and with room for what is added by hand. */
const FAT_SHAPE = { size: 4 * 1024 * 1024, sector: 512, cluster: 2048 } as const;
/** An unused sector after the volume, by which we recognize a volume that was not edited. */
const TAIL = 2048;
const TAIL_WORDS = 'clusteros-build wrote this seed; sha256:';

/**
 * Write the volume: an ISO 9660 file system with Joliet and Rock Ridge, or a FAT one that can be edited.
 * Same files, same bytes. The result is 0600, as it holds the key, and appears whole or not at all.
 *
 * @throws OperatorError `program.missing`, `command.failed`, `file.unwritable`, `disk.full`
 */
export async function writeVolume(
  seed: readonly SeedFile[],
  format: SeedFormat,
  output: string,
  signal?: AbortSignal,
): Promise<void> {
  const target = path.resolve(output);
  const volume = format === 'fat' ? await makeFat(seed) : await makeIso(seed, path.dirname(target), signal);
  // By way of a file that is 0600 from its first byte.
  await files.writeAtomic(target, withTail(volume), 0o600);
}

/** Whether bytes are a volume that some release wrote, and that nobody has edited. */
export async function isUneditedSeed(bytes: Buffer): Promise<boolean> {
  return isOwnVolume(bytes) || isFirstIso(bytes) || (await isFirstFat(bytes));
}

function withTail(volume: Buffer): Buffer {
  const tail = Buffer.alloc(TAIL);
  tail.write(`${TAIL_WORDS}${createHash('sha256').update(volume).digest('hex')}\n`);
  return Buffer.concat([volume, tail]);
}

/** Whether bytes are one of our volumes, unchanged: files added to a FAT volume by hand would be lost. */
function isOwnVolume(bytes: Buffer): boolean {
  return bytes.length > TAIL && withTail(bytes.subarray(0, -TAIL)).equals(bytes);
}

async function isFirstFat(bytes: Buffer): Promise<boolean> {
  if (!mayBeFirstFat(bytes)) return false;
  const work = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-seed');
  try {
    const image = path.join(work, 'image');
    await files.writeAtomic(image, bytes, 0o600);
    const { stdout } = await tryRun(['mdir', '-/', '-a', '-b', '-i', image, '::']);
    const names = stdout.split('\n').filter((name) => name !== '' && name !== '::/clusteros/');
    if (names.length > MOST_FILES) return false;
    const found: SeedFile[] = [];
    for (const name of names)
      found.push({
        path: name.slice('::/'.length),
        text: (await tryRun(['mtype', '-i', image, name])).stdout,
      });
    return matchesSerial(bytes, found);
  } finally {
    await files.remove(work);
  }
}

function isoArgv(tree: string, image: string): string[] {
  return [
    ...['xorriso', '-as', 'mkisofs', '-quiet', '-volid', SEED_LABEL, '-joliet', '-rock'],
    ...['-uid', '0', '-gid', '0', '-dir-mode', '0755', '-file-mode', '0600'],
    ...['-o', image, tree],
  ];
}

async function makeIso(seed: readonly SeedFile[], folder: string, signal?: AbortSignal): Promise<Buffer> {
  // Private, for the key.
  const work = await files.makeWorkFolder(folder, '.seed');
  try {
    const tree = path.join(work, 'tree');
    await layOut(seed, tree);
    const image = path.join(work, 'image');
    await run(isoArgv(tree, image), { env: { SOURCE_DATE_EPOCH: String(EPOCH) }, signal });
    return await files.readBytes(image);
  } finally {
    await files.remove(work);
  }
}

async function makeFat(seed: readonly SeedFile[]): Promise<Buffer> {
  const contents = seed.map(({ path: name, text }) => ({ path: name, content: imageOf(Buffer.from(text)) }));
  try {
    return await wholeImage(
      buildFat(contents, { ...FAT_SHAPE, label: SEED_LABEL, volume: volumeId(seed), epoch: EPOCH }),
    );
  } catch (cause) {
    if (!(cause instanceof OperatorError) || cause.code !== 'disk.too-small') throw cause;
    // The code and exit status of an oversized seed are part of the interface.
    throw new OperatorError({
      code: 'command.failed',
      exit: 'command',
      message: 'the seed does not fit into a FAT volume of 4 MiB',
      fix: `shorten the definition, or run: ${COMMAND} seed --format iso`,
      cause,
    });
  }
}

async function layOut(seed: readonly SeedFile[], tree: string): Promise<void> {
  const folders = new Set([tree]);
  for (const { path: name, text } of seed) {
    const file = path.join(tree, name);
    await files.writeAtomic(file, text, 0o600);
    await setTimes(file);
    folders.add(path.dirname(file));
  }
  // After the files, whose writing changes the folders.
  for (const folder of folders) await setTimes(folder);
}

async function setTimes(target: string): Promise<void> {
  const handle = await files.openFile(target, 'r');
  try {
    await handle.utimes(EPOCH, EPOCH);
  } finally {
    await handle.close();
  }
}
