/**
 * Gives a disk with one root today's partitions, and keeps its node.
 *
 * Shrinking ext4 does not survive a power cut. So the state's file system is built in the free space of the old root,
 * which still boots. Then a journal takes the place of the MBR, the blocks move to the state partition, and the system
 * is installed in front of it. Every step after the journal can be repeated.
 */
import { randomUUID } from 'node:crypto';
import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { clock, files } from '../../../base/host.ts';
import type { BlockDevice } from '../../../base/media/device.ts';
import { type Partition, readTable } from '../../../base/media/gpt.ts';
import { bytesText, timeText } from '../../../base/media/progress.ts';
import { finish, type InstallImage, type PhaseOptions, writeContents } from '../../../base/media/write.ts';
import type { Paths } from '../../../base/paths.ts';
import { freshFileSystemId } from '../fresh-ids.ts';
import { releaseLoops, runStep, type Workplace } from './file-systems.ts';
import { type Journal, markOf, readJournal, startJournal } from './journal.ts';
import { BLOCK, movesTo, parseExtents, planMoves, type Span } from './moves.ts';
import { keptSettings } from './node-settings.ts';
import { digestOfMoves, relocate } from './relocate.ts';
import { endOf, lackOfRoom, stateOffset, stateSize, type Usage } from './room.ts';

const MIB = 1024 * 1024;
const LINUX_DATA = '0FC63DAF-8483-4772-8E79-3D69D8477DE4';
const SETTINGS = 'etc/clusteros/node.yaml';

interface Options extends PhaseOptions {
  readonly paths: Paths;
  /** For `install.json` of the installed system. */
  readonly report: string;
  readonly sayProgress: (line: string) => void;
}

type Work = Options & Workplace & { readonly device: BlockDevice };

/** Starts a takeover, or resumes one. @throws AgentError `install.*`, DeviceFault */
export async function takeOver(device: BlockDevice, image: InstallImage, options: Options): Promise<void> {
  const work = { ...options, device, disk: device.path, folder: path.join(options.paths.run, 'take-over') };
  const root = image.partitions.at(-1);
  if (root === undefined) throw new Error('the image has no partitions');
  await releaseLoops(device.path);
  const started = (await readJournal(device)) ?? (await copyState(work, stateOffset(root)));
  if (started.state.offset !== stateOffset(root)) throw otherRoot(device, started, root);
  const journal = await relocate(device, started, options);
  const marked = { ...options, mark: markOf(journal) };
  await writeContents(device, image, marked);
  options.sayProgress('Restoring settings');
  await freshFileSystemId(device.path, root);
  await runStep(work, {
    name: 'configure',
    on: [journal.state, root],
    words: [options.paths.seed, options.report],
    input: await settingsIn(work, journal.state, `old-root/${SETTINGS}`),
  });
  const rootB = { ...root, name: 'root-b', uuid: randomUUID(), offset: root.offset + root.length };
  const { offset } = journal.state;
  const state = {
    name: 'state',
    type: LINUX_DATA,
    uuid: randomUUID(),
    offset,
    length: endOf(device.size) - offset,
  };
  // What the old root had there could look like a file system.
  await device.write(Buffer.alloc(MIB), rootB.offset);
  await finish(device, image, { ...marked, behind: [rootB, state] });
}

/** All that can be refused is refused here. The old system boots until the last write. */
async function copyState(work: Work, offset: number): Promise<Journal> {
  const { device } = work;
  const old = readTable(await device.read(0, MIB), device.sector)?.at(-1);
  if (old === undefined) throw new Error('the disk has no partitions');
  const usage = await ticking(work, 'Checking', () => measure(work, old));
  const lack = lackOfRoom(usage, device.size, offset);
  if (lack !== undefined) throw refusal('room', lack.message, lack.fix);
  await settingsIn(work, old, SETTINGS);
  const { bytes, inodes } = stateSize(usage);
  const state = { offset, length: bytes };
  const copied = await ticking(work, 'Copying ', () =>
    runStep(work, { name: 'copy', on: [old], words: [String(bytes), String(inodes)] }),
  );
  const extents = parseExtents(copied, old.offset);
  if (!copied.startsWith(await digestOfMoves(device, movesTo(state, extents), work)))
    throw refusal(
      'mismatch',
      'the copy reads back differently',
      'back up the old system, and check its disk',
    );
  const passes = planMoves(extents, state, { offset: old.offset, length: endOf(device.size) - old.offset });
  const journal = passes && (await startJournal(device, state, passes));
  if (journal !== undefined) return journal;
  throw refusal(
    'room',
    `the free space is too fragmented: ${bytesText(bytes)} lie in ${extents.length} pieces`,
    'on the old system, move some files to another disk, then retry',
  );
}

async function measure(work: Work, old: Span): Promise<Usage> {
  // INCOMPAT_RECOVER of the superblock: until its journal is replayed, the file system is inconsistent.
  const isDirty = ((await work.device.read(old.offset, BLOCK)).readUInt32LE(1024 + 0x60) & 0x4) !== 0;
  if (isDirty) await runStep(work, { name: 'replay', on: [old] });
  const numbers = (await runStep(work, { name: 'measure', on: [old] })).split(/\s+/).map(Number);
  const [bytes = 0, count = 0, blocks = 0, blockSize = 0] = numbers;
  return { bytes, files: count, freeBytes: blocks * blockSize };
}

/** The live system has the settings of the image that it installs. */
async function settingsIn(work: Work, on: Span, file: string): Promise<string> {
  const old = Buffer.from(await runStep(work, { name: 'show', on: [on], words: [file] }), 'base64');
  return keptSettings((await files.readLimited(work.paths.config, MIB))?.bytes ?? Buffer.alloc(0), old);
}

/** e2fsck and cp report no progress, and may run for hours. */
async function ticking<T>({ sayProgress }: Work, title: string, step: () => Promise<T>): Promise<T> {
  const startMs = clock.monotonicMs();
  const say = (): void => sayProgress(`${title} ${timeText((clock.monotonicMs() - startMs) / 1000)}`);
  say();
  return await step().finally(clock.every(10_000, say));
}

function refusal(code: string, reason: string, fix: string): AgentError {
  const message = `${reason}. The old system is unchanged`;
  return new AgentError({ code: `install.${code}`, exit: 'storage', message, fix });
}

function otherRoot(device: BlockDevice, { state }: Journal, root: Partition): AgentError {
  const before = `${(state.offset - root.offset) / 2 / MIB}MiB`;
  return new AgentError({
    code: 'install.journal',
    exit: 'refused',
    message: `cannot resume the takeover of ${device.path}: it started with roots of ${before}, and this image has ${root.length / MIB}MiB`,
    fix: `use the medium that started it, or an image with disk.root: ${before}`,
  });
}
