/** Finishes a folder of artifacts: bills of materials, digests of everything, a signature, and last the manifest. */
import { createHash } from 'node:crypto';
import * as path from 'node:path';
import { checksumsText } from '../assemble/manifest.ts';
import { clock, files } from '../host.ts';
import { MANIFEST, SIGNATURE, SUMS, type Sum } from './checksums.ts';
import { type ManifestView, viewManifest } from './manifest-view.ts';
import { type SignKey, signatureText } from './minisign.ts';
import { sbomName, sbomText, withSoftware } from './spdx.ts';

/**
 * Write what belongs beside the artifacts. The artifacts themselves are there already, as the manifest says.
 *
 * @param manifest the text of manifest.json, which is written last
 * @param key signs the list of digests; without one an earlier signature is removed, as it would not fit
 * @returns the names of what lies in the folder then
 */
export async function sealFolder(
  folder: string,
  manifest: string,
  key: SignKey | undefined,
): Promise<string[]> {
  const { artifacts, texts } = sealOf(manifest, key);
  if (key === undefined) await files.remove(path.join(folder, SIGNATURE));
  for (const { file, text } of texts) await files.writeAtomic(path.join(folder, file), text);
  return [...artifacts, ...texts.map(({ file }) => file)];
}

/**
 * Whether a folder is as {@link sealFolder} leaves it. Without a key a signature may be there, and is not looked at.
 * The artifacts are not read. An upgrade bundle that was signed earlier is not: its serial is due again.
 */
export async function isSealed(folder: string, manifest: string, key: SignKey | undefined): Promise<boolean> {
  for (const { file, text } of sealOf(manifest, key).texts) {
    const place = path.join(folder, file);
    if (!(await files.exists(place)) || (await files.readText(place)) !== text) return false;
  }
  return true;
}

interface Text {
  readonly file: string;
  readonly text: string;
}

/** All that follows from a manifest and a key, in the order in which it is written. */
function sealOf(
  manifest: string,
  key: SignKey | undefined,
): { artifacts: readonly string[]; texts: readonly Text[] } {
  const view = viewManifest(manifest);
  if (typeof view === 'string') throw new Error(`a manifest that describes nothing: ${view}`);
  const sboms = withSoftware(view).map((artifact) => ({
    file: sbomName(artifact.file),
    text: sbomText(view, artifact),
  }));
  const own = { file: MANIFEST, text: manifest };
  const sums: Sum[] = [...view.artifacts, ...[...sboms, own].map(sumOf)];
  const list = checksumsText(sums);
  const signature = key === undefined ? [] : [{ file: SIGNATURE, text: signatureOf(list, key, [view]) }];
  return {
    artifacts: view.artifacts.map(({ file }) => file),
    texts: [...sboms, { file: SUMS, text: list }, ...signature, own],
  };
}

/** Sign the list of digests that is there, of a release. @returns the names of what was written */
export async function signList(
  folder: string,
  key: SignKey,
  manifests: readonly ManifestView[],
): Promise<string[]> {
  const list = await files.readText(path.join(folder, SUMS));
  await files.writeAtomic(path.join(folder, SIGNATURE), signatureOf(list, key, manifests));
  return [SIGNATURE];
}

/** Whether running nodes take the artifacts of a target, and verify them. */
export function isUpgrade(target: unknown): boolean {
  return target === 'upgrade' || target === 'upgrade-qcow2';
}

/** The serial is the time of signing: to sign an old bundle again is the deliberate way back. */
export function signatureWithSerial(list: string, key: SignKey, epoch?: number): string {
  const serial = Math.floor(clock.wallClock().getTime() / 1000);
  return signatureText(Buffer.from(list), key, `${commentAt(epoch ?? serial)}\tserial:${serial}`);
}

/** Dated with the images' own time, not the clock's: without a serial, a signature made again is the same. */
function signatureOf(list: string, key: SignKey, manifests: readonly ManifestView[]): string {
  const epoch = Math.max(...manifests.map((each) => each.epoch));
  if (manifests.some(({ target }) => isUpgrade(target))) return signatureWithSerial(list, key, epoch);
  return signatureText(Buffer.from(list), key, commentAt(epoch));
}

function commentAt(epoch: number): string {
  return `timestamp:${epoch}\tfile:${SUMS}\thashed`;
}

function sumOf({ file, text }: Text): Sum {
  return { file, sha256: createHash('sha256').update(text).digest('hex') };
}
