/**
 * Which images and agents a node accepts: those that its release key signed, and none older than the last one.
 * Key and serials lie on the node's own disk, since any member can write etcd.
 */
import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import type { Paths } from '../../base/paths.ts';
import { parseSums } from './checksums.ts';
import {
  checkSignature,
  keyName,
  type PublicKey,
  parsePublicKey,
  publicKeyText,
  signedNumber,
} from './minisign.ts';

/** The texts of SHA256SUMS and SHA256SUMS.minisig. */
export interface Signed {
  sums: string;
  signature?: string | undefined;
}

export type Released = 'image' | 'agent';
type Places = Pick<Paths, 'state' | 'config'>;

/** Beside the settings in an image, and in the state folder once it is pinned. */
export const RELEASE_KEY_NAME = 'release.pub';

const LARGEST_FILE = 4096;
const serialSchema = z.object({ version: z.literal(1), serial: z.int().nonnegative() });
const REPLACE = 'run on each node: node-agent release trust PUBLIC_KEY --replace';
const SIGN: Readonly<Record<Released, string>> = {
  image: 'clusteros-build sign BUNDLE --sign-key release.key',
  agent: 'clusteros-build rollout agent [FILE] --sign-key release.key',
};

/**
 * Check that the release key vouches for a file. Writes nothing.
 *
 * @returns without a key the serial is 0: an unverified one must never become the floor
 * @throws AgentError `release.unsigned`, `release.foreign`, `release.damaged`, `release.older`, `release.state`
 */
export async function verifyRelease(
  paths: Places,
  what: Released,
  signed: Signed,
  sha256: string,
): Promise<{ serial: number; warning?: string }> {
  const key = (await trustedKey(paths))?.key;
  const serial = verifySigned(key, what, signed, sha256);
  if (key === undefined) {
    return {
      serial,
      warning: `the ${what} is not verified: this node has no release key; set release.public_key in the definition`,
    };
  }
  const floor = await recordedSerial(paths, what);
  if (serial >= floor) return { serial };
  throw refused(
    'release.older',
    `the ${what} is older than the last one that this node accepted: serial ${serialText(serial)}, expected at least ${serialText(floor)}`,
    `use a newer one; to go back on purpose, sign it again: ${SIGN[what]}`,
  );
}

/** The part of {@link verifyRelease} that needs no node. Pure. @returns the serial */
export function verifySigned(
  key: PublicKey | undefined,
  what: Released,
  signed: Signed,
  sha256: string,
): number {
  const serial = key === undefined ? 0 : signedSerial(key, what, signed);
  const sums = parseSums(signed.sums);
  if (typeof sums !== 'string' && sums.some((sum) => sum.sha256 === sha256)) return serial;
  const why = typeof sums === 'string' ? `is invalid: ${sums}` : `does not list its digest ${sha256}`;
  throw refused(
    'release.damaged',
    `the ${what} is damaged or was replaced: SHA256SUMS ${why}`,
    'copy or build it again',
  );
}

/** Refuse lower serials from now on, and pin the image's key. Does nothing on a node without a key. */
export async function recordSerial(paths: Places, what: Released, serial: number): Promise<void> {
  const trusted = await trustedKey(paths);
  if (trusted === undefined) return;
  if (!trusted.pinned) await pinReleaseKey(paths, publicKeyText(trusted.key));
  if (serial <= (await recordedSerial(paths, what))) return;
  await files.writeDurable(serialFile(paths, what), `${JSON.stringify({ version: 1, serial })}\n`, 0o600);
}

/** Pin a key, unless the node or its image has another. @throws AgentError `release.foreign`, `release.key`, `release.state` */
export async function pinReleaseKey(paths: Places, text: string): Promise<void> {
  const key = givenKey(text);
  const trusted = await trustedKey(paths);
  if (trusted !== undefined && publicKeyText(trusted.key) !== publicKeyText(key)) {
    throw refused(
      'release.foreign',
      `this node trusts the release key ${keyName(trusted.key.id)}, not ${keyName(key.id)}`,
      `use the definition of this cluster. If its key is lost, ${REPLACE}`,
    );
  }
  if (trusted?.pinned) return;
  await files.needFolder(paths.state, 0o700);
  // Another process may have pinned a key meanwhile.
  if (!(await files.createDurable(pinFile(paths), publicKeyText(key), 0o600)))
    await pinReleaseKey(paths, text);
}

/** Pin a key in the place of any other, and forget the serials. @throws AgentError `release.key` */
export async function replaceReleaseKey(paths: Places, text: string): Promise<void> {
  const key = givenKey(text);
  await files.needFolder(paths.state, 0o700);
  // The key first: a power cut must not leave the old key without its serials.
  await files.writeDurable(pinFile(paths), publicKeyText(key), 0o600);
  for (const what of ['image', 'agent'] as const) await files.remove(serialFile(paths, what));
}

/** The pinned key, else the image's. @throws AgentError `release.state`: a damaged key never counts as none */
export async function trustedKey(paths: Places): Promise<{ key: PublicKey; pinned: boolean } | undefined> {
  for (const file of [pinFile(paths), path.join(path.dirname(paths.config), RELEASE_KEY_NAME)]) {
    const found = await files.readLimited(file, LARGEST_FILE);
    if (found === undefined) continue;
    const key = parsePublicKey(found.bytes.toString('utf8'));
    if (typeof key === 'string') throw damagedState(file);
    return { key, pinned: file === pinFile(paths) };
  }
  return undefined;
}

/** The lowest serial that the node accepts; 0 before the first. @throws AgentError `release.state` */
export async function recordedSerial(paths: Places, what: Released): Promise<number> {
  const file = serialFile(paths, what);
  if ((await files.look(file)) === undefined) return 0;
  const record = await readRecord(file, LARGEST_FILE, serialSchema);
  if (record === undefined) throw damagedState(file);
  return record.serial;
}

/** A serial is a time in seconds. */
export function serialText(serial: number): string {
  return `${serial} (${new Date(serial * 1000).toISOString().replace('.000', '')})`;
}

function signedSerial(key: PublicKey, what: Released, { sums, signature }: Signed): number {
  if (!signature) {
    throw refused(
      'release.unsigned',
      `the ${what} is not signed, and the release key ${keyName(key.id)} is required`,
      `sign it: ${SIGN[what]}`,
    );
  }
  const check = checkSignature(Buffer.from(sums), signature, key);
  if (check.ok) return signedNumber(check.trusted, 'serial') ?? signedNumber(check.trusted, 'timestamp') ?? 0;
  throw refused(
    'release.foreign',
    `the signature of the ${what} is refused: ${check.reason}`,
    `if you trust its source, sign it: ${SIGN[what]}. If the key is lost, ${REPLACE}`,
  );
}

function givenKey(text: string): PublicKey {
  const key = parsePublicKey(text);
  if (typeof key !== 'string') return key;
  throw new AgentError({
    code: 'release.key',
    exit: 'usage',
    message: `invalid release key: ${key}`,
    fix: 'pass the second line of release.pub',
  });
}

function pinFile({ state }: Places): string {
  return path.join(state, RELEASE_KEY_NAME);
}

function serialFile({ state }: Places, what: Released): string {
  return path.join(state, `release-${what}.json`);
}

function damagedState(file: string): AgentError {
  return refused(
    'release.state',
    `cannot verify releases: ${file} is damaged`,
    'run: node-agent release trust PUBLIC_KEY --replace',
  );
}

function refused(code: string, message: string, fix: string): AgentError {
  return new AgentError({ code, exit: 'refused', message, fix });
}
