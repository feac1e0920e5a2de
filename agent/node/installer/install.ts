/** Installing, from the first look at the disks to the restart: the table of contents of `node-agent install`. */
import { randomUUID } from 'node:crypto';
import { AgentError } from '../../base/errors.ts';
import { blockDevice, clock, programs } from '../../base/host.ts';
import { DeviceFault } from '../../base/media/device.ts';
import type { Disk } from '../../base/media/disks.ts';
import { meterLine } from '../../base/media/progress.ts';
import { type DiskPrograms, devicesBehind, listDisks, lookAt } from '../../base/media/read-disks.ts';
import { finish, type InstallImage, type Phase, placeOn, writeContents } from '../../base/media/write.ts';
import type { Paths } from '../../base/paths.ts';
import type { Asker } from '../../base/terminal/confirm.ts';
import { readInstallSettings } from '../seed/offers.ts';
import { chooseDisk } from './choose.ts';
import { assertChosenDisk } from './chosen-disk.ts';
import { answer, begin, type Dialogue, type Situation } from './dialogue.ts';
import { freshFileSystemId, withFreshIds } from './fresh-ids.ts';
import { type ImageFolder, openImageFolder } from './image-folder.ts';
import { doneScreen, refusalScreen } from './screens.ts';
import { type Moved, moveSeedTo } from './seed-move.ts';
import { type InstallSettings, parseInstallSettings } from './settings.ts';
import { takeOver } from './take-over/take-over.ts';

interface InstallOptions {
  /** The folder with `install.json`. */
  readonly source: string;
  /** What the live system runs from: paths of devices. */
  readonly medium: readonly string[];
  /** A file: the SSH host key by which others know this machine. */
  readonly hostKey?: string | undefined;
  readonly paths: Paths;
  readonly say: (line: string) => void;
  /** A line that replaces the one before it. */
  readonly sayProgress: (line: string) => void;
  readonly asker: Asker;
  readonly signal?: AbortSignal | undefined;
  /** Loop devices are disks, and nothing else is: for tests. */
  readonly loops?: readonly string[] | undefined;
}

export interface Installed {
  readonly disk: Pick<Disk, 'path' | 'model' | 'serial' | 'size'>;
  readonly name: string;
  readonly seed: Moved;
  readonly after: InstallSettings['after'];
  /** The disk keeps its node, and nothing is taken from the seed. */
  readonly tookOver?: true;
}

type Settled = Extract<Dialogue, { at: 'go' }>;

/** @throws AgentError `install.*`; undefined when the person at the console left */
export async function install(options: InstallOptions): Promise<Installed | undefined> {
  const { settings, ignored } = await readSettings(options.paths);
  for (const line of ignored) options.say(`ignored in the seed: ${line}`);
  const image = await openImageFolder(options.source);
  try {
    const settled = await settleDisk(options, settings, image);
    if (settled === undefined) return undefined;
    const { disk, keeps } = settled;
    const seed = await asAgentError(() => writeSystem(options, settled, image.forSector(disk.logicalSector)));
    // If the machine booted from this medium again, it would erase what was just kept.
    const wouldErase = keeps && settings.unattended && !settings.take_over && settings.wipe !== undefined;
    const after = wouldErase && settings.after === 'reboot' ? 'poweroff' : settings.after;
    for (const line of doneScreen(disk, seed, after, keeps)) options.say(line);
    for (const line of seed.refused) options.say(`ignored in the seed: ${line}`);
    const { path: device, model, serial, size } = disk;
    return {
      disk: { path: device, model, serial, size },
      name: image.name,
      seed,
      after,
      ...(keeps && { tookOver: keeps }),
    };
  } finally {
    await image.close();
  }
}

async function writeSystem(
  options: InstallOptions,
  { disk, keeps }: Settled,
  built: InstallImage,
): Promise<Moved> {
  const image = withFreshIds(built, randomUUID);
  const shown = { signal: options.signal, ...meters(options) };
  // One descriptor from the first look to the last sector: while it is open, no other disk takes the name.
  const written = await openDisk(disk, true);
  let moved: Moved = { taken: [], refused: [] };
  try {
    await assertChosenDisk(disks, disk, written, { loops: options.loops !== undefined });
    if (keeps) {
      const { paths, sayProgress } = options;
      await takeOver(written, image, { ...shown, paths, sayProgress, report: reportOf(disk, image) });
    } else {
      await writeContents(written, image, shown);
      moved = await moveSeed(options, disk, image);
      await finish(written, image, shown);
    }
  } finally {
    await written.close();
  }
  // For whoever looks at the disk before the restart; what uses the disk already keeps the old table, which is fine.
  await programs.run(['blockdev', '--rereadpt', disk.path]);
  return moved;
}

async function moveSeed(options: InstallOptions, disk: Disk, image: InstallImage): Promise<Moved> {
  const root = placeOn(image, disk).at(-1);
  if (root === undefined) throw new Error('the image has no partitions');
  options.sayProgress('Moving the seed');
  await freshFileSystemId(disk.path, root);
  return await moveSeedTo(disk.path, root, options.paths, `${reportOf(disk, image)}\n`, options.hostKey);
}

function reportOf(disk: Disk, image: InstallImage): string {
  const report = { version: 1, name: image.name, disk: disk.path, at: clock.wallClock().toISOString() };
  return JSON.stringify(report, undefined, 2);
}

async function settleDisk(
  options: InstallOptions,
  settings: InstallSettings,
  image: ImageFolder,
): Promise<Settled | undefined> {
  for (;;) {
    const situation = await look(options, settings, image);
    let now: Dialogue = begin(situation);
    while (now.at === 'pick' || now.at === 'confirm') {
      for (const line of now.show) options.say(line);
      if (!options.asker.isInteractive()) throw noDisk(situation);
      now = answer(situation, now, await options.asker.askLine(now.ask));
      options.signal?.throwIfAborted();
    }
    if (now.at === 'go') {
      for (const line of now.show) options.say(line);
      return now;
    }
    if (now.at === 'leave') {
      if (settings.unattended) throw noDisk(situation);
      return undefined;
    }
  }
}

async function look(
  { medium, loops }: InstallOptions,
  settings: InstallSettings,
  { name, smallestDisk }: ImageFolder,
): Promise<Situation> {
  const listed = await listDisks(disks, { loops: loops !== undefined });
  const wanted = listed.filter((disk) => loops === undefined || loops.includes(disk.path));
  const looked = await Promise.all(
    wanted.map((disk) => (disk.uses.length > 0 ? disk : asAgentError(() => lookAt(disks, disk)))),
  );
  const { path: said } = settings.disk;
  const resolved = said === undefined ? {} : { [said]: await realPath(said) };
  const surroundings = { smallest: smallestDisk, medium: await devicesBehind(disks, medium), resolved };
  return { choice: chooseDisk(looked, settings, surroundings), settings, surroundings, name };
}

const disks: DiskPrograms = {
  run: (argv) => programs.runOk(argv, { timeoutMs: 60_000, outputBytes: 16 * 1024 * 1024 }),
  open: (disk) => openDisk(disk, false),
};

function openDisk({ path: device, size, logicalSector: sector }: Disk, writable: boolean) {
  return blockDevice.openBlockDevice(device, { size, sector, writable });
}

async function realPath(device: string): Promise<string> {
  const { code, stdout } = await programs.run(['readlink', '--canonicalize', device]);
  return code === 0 ? stdout.trim() : device;
}

async function readSettings(
  paths: Paths,
): Promise<{ readonly settings: InstallSettings; readonly ignored: readonly string[] }> {
  const { file, bytes, ignored } = await readInstallSettings(paths);
  const read = parseInstallSettings(file, bytes ?? '');
  if ('settings' in read) return { settings: read.settings, ignored };
  throw new AgentError({
    code: 'install.settings',
    exit: 'usage',
    message: 'invalid install settings in the seed; nothing was done',
    evidence: read.mistakes.join('\n'),
    fix: 'correct clusteros/install.yaml on the seed, then reboot',
  });
}

const TITLES: Readonly<Record<Phase, string>> = {
  prepare: 'Preparing   ',
  write: 'Writing     ',
  verify: 'Reading back',
  finish: 'Finishing   ',
  compare: 'Comparing   ',
  clear: 'Making room ',
  place: 'Moving data ',
};

function meters({ sayProgress }: InstallOptions) {
  let meter = { title: '', total: 0, done: 0, startMs: 0, nowMs: 0 };
  return {
    onPhase: (phase: Phase, total: number) => {
      const nowMs = clock.monotonicMs();
      meter = { title: TITLES[phase], total, done: 0, startMs: nowMs, nowMs };
      sayProgress(total === 0 ? meter.title.trim() : meterLine(meter));
    },
    onBytes: (count: number) => {
      meter = { ...meter, done: meter.done + count, nowMs: clock.monotonicMs() };
      sayProgress(meterLine(meter));
    },
  };
}

function noDisk({ choice }: Situation): AgentError {
  const reasons = choice.judged.map(
    ({ disk, refusals, keeps }) =>
      `${disk.path}: ${refusals.join('; ') || (keeps ? 'holds a node' : 'empty')}`,
  );
  return new AgentError({
    code: 'install.no-disk',
    exit: 'notDone',
    message: choice.reason ?? 'no console to confirm on, and the seed does not set unattended: true',
    evidence: [...reasons, ...(choice.reason === undefined ? [] : refusalScreen(choice))].join('\n'),
    fix: choice.fix ?? 'set unattended: true in clusteros/install.yaml on the seed',
  });
}

async function asAgentError<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof DeviceFault)) throw error;
    throw new AgentError({
      code: `install.${error.kind}`,
      exit: 'storage',
      message: error.message,
      fix: error.fix,
      cause: error,
    });
  }
}
