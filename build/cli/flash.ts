import * as path from 'node:path';
import { createInterface } from 'node:readline/promises';
import { type BlockDevice, DeviceFault } from '../../agent/base/media/device.ts';
import type { Disk } from '../../agent/base/media/disks.ts';
import { bytesText, meterLine } from '../../agent/base/media/progress.ts';
import { listDisks, lookAt, lookAtOpened } from '../../agent/base/media/read-disks.ts';
import { OperatorError } from '../errors.ts';
import {
  assertFlashable,
  assertMayWipe,
  deviceTable,
  type FlashRules,
  losses,
  proposed,
  refusals,
  twinWarning,
  wipeWord,
} from '../flash/devices.ts';
import { asOperatorError } from '../flash/fault.ts';
import { type FlashOptions, flash } from '../flash/flash.ts';
import { assertSeedExists, assertTakesSeed, putSeed } from '../flash/seed-onto.ts';
import { besides, openSource } from '../flash/source.ts';
import {
  blockDevice,
  COMMAND,
  clock,
  files,
  pasteable,
  places,
  run,
  SUDO_COMMAND,
  thisMachine,
} from '../host.ts';
import type { Progress } from '../progress.ts';
import { readPublicKey } from '../trust/sign-key.ts';
import { type Finding, folderOf, isSound, verifyFolder } from '../trust/verify.ts';
import type { Context, Register } from './context.ts';
import { findingLine } from './verify.ts';

interface FlashFlags {
  readonly seed?: string;
  readonly forceSerial?: string;
  readonly wipe?: string;
  readonly yes?: boolean;
  readonly key?: string;
  /** A file, or false for --no-bmap. */
  readonly bmap?: string | false;
  readonly allowLoop?: boolean;
}

/** A slow stick takes minutes to write what it was given. */
const STOP_MS = 600_000;

export const registerFlash: Register = (program, context) => {
  program
    .command('flash [device] [image]')
    .description('write an image to a USB stick and verify it; without a device, list sticks')
    .option('--seed <path>', 'copy this seed to the stick: a folder, or a volume from clusteros-build seed')
    .option('--force-serial <serial>', 'flash the device with this serial even if it is not removable')
    .option('--wipe <serial>', 'erase the data on the device with this serial')
    .option('--yes', 'do not ask; works only for an empty device')
    .option('--key <file>', 'require a valid signature by this public key')
    .option('--bmap <file>', 'the block map (default: the one next to the image)')
    .option('--no-bmap', 'write every byte')
    .option('--allow-loop', 'accept loop devices')
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} flash
  ${SUDO_COMMAND} flash /dev/sdb dist/clusteros-debian-13-amd64-usb/clusteros.img.zst --seed seed.img

Flashing erases the device. If it holds data, confirm by typing its serial, or pass --wipe SERIAL.
A device that is mounted or that this system runs from is always refused.
`,
    )
    .action((device: string | undefined, image: string | undefined, flags: FlashFlags) =>
      runFlash(context, device, image, flags),
    );
};

async function runFlash(
  context: Context,
  device: string | undefined,
  image: string | undefined,
  flags: FlashFlags,
): Promise<void> {
  const rules: FlashRules = flags;
  const disks = await listDisks({ run: stdoutOf }, { loops: flags.allowLoop === true });
  if (device === undefined) return list(context, await Promise.all(disks.map(seen)), rules);
  if (image === undefined) {
    throw new OperatorError({
      code: 'usage',
      message: 'no image given',
      fix: `run: ${COMMAND} flash ${pasteable([device])} <image.img.zst>`,
    });
  }
  context.stopWithin(STOP_MS);
  const place = await resolved(device);
  const { kind } = await places.standingAt(place);
  const disk = assertFlashable(disks, place, rules, kind);
  const warning = twinWarning(disks, disk, device);
  if (warning !== undefined) context.note(`clusteros: ${warning}`);
  if (flags.key !== undefined) await assertSigned(context, image, flags.key);
  if (flags.seed !== undefined) {
    await assertSeedExists(flags.seed);
    await assertTakesSeed(image);
  }
  const started = clock.monotonicMs();
  const result = await write(context, disk, image, flags).catch((error: unknown) => {
    throw error instanceof DeviceFault ? asOperatorError(error) : error;
  });
  const seconds = (clock.monotonicMs() - started) / 1000;
  const document = { device, ...result, seconds: Math.round(seconds * 10) / 10, verified: true };
  context.answer(document, () =>
    [
      `wrote ${path.basename(image)} to ${device}: ${bytesText(result.bytesWritten)} of ` +
        `${bytesText(result.imageBytes)} written and verified in ${seconds.toFixed(1)} s.`,
      ...(result.seed === null ? [] : [`Seed copied: ${result.seed.join(', ')}.`]),
      'You can remove the device now.',
    ].join('\n'),
  );
}

/** The device behind a link of /dev/disk/by-id, and a name without its folder. */
async function resolved(device: string): Promise<string> {
  const inDev = path.join('/dev', device);
  const isName = !device.includes('/') && ((await files.exists(inDev)) || !(await files.exists(device)));
  return await places.realPlace(isName ? inDev : device);
}

/** For the list: without the rights to open a device, use the data of lsblk. */
async function seen(disk: Disk): Promise<Disk> {
  const open = ({ path: name, size, logicalSector: sector }: Disk) =>
    blockDevice.openBlockDevice(name, { size, sector, writable: false });
  try {
    return await lookAt({ run: stdoutOf, open }, disk);
  } catch (error) {
    if (error instanceof DeviceFault || error instanceof OperatorError) return disk;
    throw error;
  }
}

async function stdoutOf(argv: readonly string[]): Promise<string> {
  return (await run(argv)).stdout;
}

/** @throws OperatorError `flash.untrusted` */
async function assertSigned(context: Context, image: string, given: string): Promise<void> {
  const key = await readPublicKey(given);
  const { folder, file } = await folderOf(image);
  const { findings: found } = await verifyFolder(folder, { file, key });
  // It says which bytes are written: whoever adds one leaves parts of an image out.
  const bmap = await besides(image);
  const isListed = ({ check, state, subject }: Finding) =>
    check === 'digest' && state === 'ok' && subject === path.basename(bmap ?? '');
  const findings: Finding[] =
    bmap === undefined || found.some(isListed)
      ? [...found]
      : [
          ...found,
          {
            subject: path.basename(bmap),
            check: 'signature',
            state: 'failed',
            detail: 'the signature does not cover the block map',
          },
        ];
  if (isSound(findings)) {
    const [signature] = findings.filter(({ check }) => check === 'signature');
    context.note(`clusteros: ${image} is ${signature?.detail}`);
    return;
  }
  throw new OperatorError({
    code: 'flash.untrusted',
    exit: 'untrusted',
    message: `refusing to flash ${image}: its signature could not be verified`,
    evidence: findings
      .filter(({ state }) => state === 'failed' || state === 'missing')
      .map(findingLine)
      .join('\n'),
    fix: 'download the whole folder again, including SHA256SUMS and SHA256SUMS.minisig, or use the right key',
  });
}

/** What the opened device holds goes only by its serial: by the flag, or typed at a terminal. */
async function assertLeave(context: Context, disk: Disk, rules: FlashRules): Promise<void> {
  const asks = process.stdin.isTTY && !context.globals().json && !rules.yes && rules.wipe === undefined;
  if (!asks || losses(disk).length === 0) return assertMayWipe(disk, rules);
  context.note(`${deviceTable([disk], rules)}\n`);
  const ask = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const question = `All of its data will be lost. Type ${wipeWord(disk)} to continue: `;
    assertMayWipe(disk, { wipe: (await ask.question(question, { signal: context.signal })).trim() });
  } finally {
    ask.close();
  }
}

function list(context: Context, disks: readonly Disk[], rules: FlashRules): void {
  const usable = disks.filter((disk) => refusals(disk, rules).length === 0);
  const document = disks.map((disk) => ({
    device: disk.path,
    size: disk.size,
    model: disk.model ?? null,
    serial: disk.serial ?? null,
    transport: disk.transport ?? null,
    contents: losses(disk),
    refused: refusals(disk, rules),
  }));
  const first = proposed(usable);
  context.answer({ devices: document, proposed: first?.path ?? null }, () => {
    if (usable.length === 0)
      return `No removable device found. Plug one in. Other devices:\n\n${deviceTable(disks, rules)}`;
    const wipe =
      first !== undefined && losses(first).length > 0 ? ` ${pasteable(['--wipe', wipeWord(first)])}` : '';
    const next =
      first === undefined
        ? 'No device is suggested: each is large and holds data. Plug in a stick.'
        : `Flash one: ${COMMAND} flash ${first.path} <image>${wipe}`;
    return `${deviceTable(usable, rules)}\n\n${next}`;
  });
}

async function write(context: Context, disk: Disk, image: string, flags: FlashFlags) {
  const named = flags.bmap === undefined ? undefined : flags.bmap;
  const source = await openSource(image, named);
  const work = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-flash');
  let device: BlockDevice | undefined;
  try {
    const { size, logicalSector: sector, path: name } = disk;
    device = await blockDevice.openBlockDevice(name, { size, sector, writable: true });
    // Through the descriptor that is then written: no other device can take its place.
    await assertLeave(context, await lookAtOpened({ run: stdoutOf }, disk, device), flags);
    if (source.bmap === undefined)
      context.note('clusteros: no block map next to the image; writing every byte');
    let seed: string[] | null = null;
    const { seed: from } = flags;
    const amend =
      from === undefined
        ? undefined
        : async (opened: BlockDevice, start: Buffer) => {
            seed = await putSeed(opened, start, from, work);
          };
    const options = { signal: context.signal, amend };
    const opened = device;
    const written = await context.showSteps((progress) =>
      inPhases(progress, (shown) => flash(opened, source, { ...options, ...shown })),
    );
    return {
      imageBytes: source.map.size,
      bytesWritten: written,
      bmap: source.bmap ?? null,
      seed: seed as string[] | null,
    };
  } finally {
    await source.close();
    await device?.close();
    await files.remove(work);
  }
}

/** The phases of a flash as steps: each ends when the next one begins, and the last one with the work. */
async function inPhases<T>(
  progress: Progress,
  work: (callbacks: Pick<FlashOptions, 'onPhase' | 'onBytes'>) => Promise<T>,
): Promise<T> {
  const steps: Promise<void>[] = [];
  let phase: PromiseWithResolvers<void> | undefined;
  let tell: (text: string) => void = () => {};
  let meter = { title: '', total: 0, done: 0, startMs: 0, nowMs: 0 };
  try {
    const result = await work({
      onPhase: (title, total) => {
        phase?.resolve();
        phase = Promise.withResolvers<void>();
        const { promise } = phase;
        meter = { title: '', total, done: 0, startMs: clock.monotonicMs(), nowMs: 0 };
        steps.push(
          progress.step(title, (report) => {
            tell = report;
            return promise;
          }),
        );
      },
      onBytes: (count) => {
        meter = { ...meter, done: meter.done + count, nowMs: clock.monotonicMs() };
        tell(meterLine(meter).trim());
      },
    });
    phase?.resolve();
    return result;
  } catch (error) {
    phase?.reject(error);
    throw error;
  } finally {
    await Promise.allSettled(steps);
  }
}
