/** The folder of `boot --keep`: what its machines began with, and what a later boot cannot change. */
import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { z } from 'zod';
import { fingerprint } from '../../agent/node/identity/keys.ts';
import type { SeedInput } from '../../firstboot/seed.ts';
import type { FirmwareKind } from '../../qemu/argv.ts';
import { FIRMWARE_VARS } from '../../qemu/prepare.ts';
import { digestOf } from '../cache/file-digest.ts';
import { OperatorError } from '../errors.ts';
import { commandAgain } from '../host/command-again.ts';
import { files, run } from '../host.ts';

const RECORD = 'boot.json';

const recordSchema = z.object({
  image: z.string(),
  /** Size, inode and times: while they stay, the image is not read again. */
  mark: z.string(),
  sha256: z.string(),
  /** The UEFI whose variables the machines have. */
  uefi: z.string().optional(),
  user: z.string(),
  key: z.string(),
  userData: z.string(),
});

export interface Kept {
  /** Names of the machines that have a disk. */
  readonly machines: readonly string[];
  /** What their disks lie on: a disk holds only what differs from it. */
  readonly image: string;
  /** An earlier version wrote none. */
  readonly record: z.infer<typeof recordSchema> | undefined;
}

/** @returns undefined while no machine has a disk @throws OperatorError `boot.image-changed` */
export async function readKept(folder: string): Promise<Kept | undefined> {
  const machines: string[] = [];
  for (const name of await files.listFolder(folder)) {
    if (/^n\d+$/.test(name) && (await files.exists(path.join(folder, name, 'disk.qcow2'))))
      machines.push(name);
  }
  const [first] = machines;
  if (first === undefined) return undefined;
  const { stdout } = await run([
    'qemu-img',
    'info',
    '-U',
    '--output=json',
    path.join(folder, first, 'disk.qcow2'),
  ]);
  const disk = z.object({ filename: z.string(), 'full-backing-filename': z.string().optional() });
  const { filename, 'full-backing-filename': backing } = disk.parse(JSON.parse(stdout));
  const image = backing ?? filename;
  const record = await readRecord(folder);
  const mark = await markOf(image);
  // Whoever ran qemu-img rebase has taken care of the image.
  const isSame = record?.image !== image || record.mark === mark;
  if (mark !== undefined && (isSame || record.sha256 === (await digestOf(image)).sha256))
    return { machines, image, record };
  throw new OperatorError({
    code: 'boot.image-changed',
    exit: 'missing',
    message:
      `the disks in ${folder} are overlays of ${image}, which ` +
      `${mark === undefined ? 'is missing' : 'was replaced by another image'}`,
    evidence: record && `its sha256 was ${record.sha256}`,
    fix: `restore that image, or start new machines: ${commandAgain({ '--keep': await unusedBeside(folder) })}`,
  });
}

interface Wish {
  /** What would be booted without the kept disks; undefined when there is nothing. */
  readonly image: string | undefined;
  readonly nodes: number;
  readonly firmware: FirmwareKind;
  readonly seed: SeedInput;
  /** Whether machines apply the user-data of later seeds. */
  readonly follows: boolean;
}

/**
 * Record what new machines begin with, or prepare the kept ones.
 *
 * @returns the user who can log in, and what is not as it was asked for
 */
export async function resume(folder: string, kept: Kept | undefined, wish: Wish) {
  const image = kept?.image ?? wish.image ?? '';
  const { user, hostname, timezone, authorizedKeys, clusterKey = '' } = wish.seed;
  const now = {
    user,
    key: fingerprint(Buffer.from(clusterKey, 'base64')),
    userData: createHash('sha256')
      .update(JSON.stringify([user, hostname, timezone, authorizedKeys]))
      .digest('hex'),
  };
  const before = kept?.record;
  const held = { ...now, ...before, ...(wish.follows ? { user, userData: now.userData } : {}) };
  const uefi = wish.firmware === 'bios' ? before?.uefi : wish.firmware;
  // The keys of Secure Boot are among the variables: with those of plain UEFI it would be off.
  const resets = before?.uefi !== undefined && before.uefi !== uefi;
  for (const name of resets ? (kept?.machines ?? []) : [])
    await files.remove(path.join(folder, name, FIRMWARE_VARS));
  const mark = await markOf(image);
  if (mark !== undefined) {
    const sha256 = before?.mark === mark ? before.sha256 : (await digestOf(image)).sha256;
    await files.writeAtomic(
      path.join(folder, RECORD),
      `${JSON.stringify({ ...held, image, mark, sha256, uefi })}\n`,
    );
  }
  const count = kept?.machines.length ?? 0;
  const unchanged = [
    wish.image !== undefined && wish.image !== image && `the image ${image}, not ${wish.image}`,
    held.key !== now.key && `the cluster key ${held.key}, not ${now.key}`,
    held.userData !== now.userData &&
      `the user (${held.user}), SSH keys, name and time zone from their first boot`,
  ].filter((it) => it !== false);
  const notes = [
    ...unchanged.map((what) => `the machines in ${folder} keep ${what}`),
    unchanged.length > 0 && `for new machines: ${commandAgain({ '--keep': await unusedBeside(folder) })}`,
    resets && `the firmware variables of ${before.uefi} were reset for ${uefi}`,
    wish.nodes < count &&
      `only ${wish.nodes} of the ${count} saved machines start, which may not be a quorum; to start all: ` +
        `${commandAgain({ '--nodes': String(count) })}`,
  ];
  return { user: held.user, notes: notes.filter((it) => it !== false) };
}

async function readRecord(folder: string): Promise<Kept['record']> {
  const file = path.join(folder, RECORD);
  if (!(await files.exists(file))) return undefined;
  try {
    return recordSchema.parse(JSON.parse(await files.readText(file)));
  } catch (cause) {
    if (cause instanceof SyntaxError || cause instanceof z.ZodError) return undefined;
    throw cause;
  }
}

async function markOf(image: string): Promise<string | undefined> {
  const status = await files.statOrUndefined(image);
  return status && [status.size, status.ino, status.mtimeMs, status.ctimeMs].join(' ');
}

async function unusedBeside(folder: string): Promise<string> {
  for (let number = 2; ; number++) {
    if (!(await files.exists(`${folder}-${number}`))) return `${folder}-${number}`;
  }
}
