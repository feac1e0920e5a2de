/**
 * What a node holds of a bundle: its index, its signature, and the chunks that the running root lacks. A chunk is verified
 * whenever it is used, so a transfer resumes after any interruption.
 */
import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { readPlain, writePlain } from '../../base/host/plain-files.ts';
import { fileStream, files, folders } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import type { Paths } from '../../base/paths.ts';
import { verifyRelease } from '../release/trust.ts';
import { contentOf, damaged, type Header, nameOf } from './bundle.ts';
import { digestOfIndex, readHeader } from './index-file.ts';

export const LONGEST_SIGNED = 16 * 1024;
export const signedSchema = z.object({
  sums: z.string().max(LONGEST_SIGNED),
  signature: z.string().max(LONGEST_SIGNED).optional(),
});

/** Paths. */
export interface Store {
  /** The SHA-256 of the index, which names the bundle. */
  readonly bundle: string;
  readonly folder: string;
  readonly index: string;
  readonly signed: string;
  readonly chunks: string;
  /** The digests of the chunks that this node lacked at the last look, 32 bytes each. */
  readonly missing: string;
  /** Exists once this node can supply every chunk. */
  readonly complete: string;
}

export interface Verified {
  readonly header: Header;
  readonly serial: number;
  readonly warning?: string;
}

/** etcd, the journal and jobs share the partition. */
const RESERVE_MIB = 256;

export function storeOf({ state }: Pick<Paths, 'state'>, bundle: string): Store {
  const folder = path.join(state, 'bundles', bundle);
  const at = (name: string): string => path.join(folder, name);
  return {
    ...{ bundle, folder, index: at('index'), signed: at('signed.json'), chunks: at('chunks') },
    ...{ missing: at('missing'), complete: at('complete') },
  };
}

/** @throws AgentError `disk.full` */
export async function putIndex(
  store: Store,
  signed: z.infer<typeof signedSchema>,
  pieces: AsyncIterable<Uint8Array>,
): Promise<void> {
  await files.needFolder(store.chunks, 0o700);
  await needReserve(store);
  await fileStream.writeStreamDurable(store.index, pieces);
  await files.writeDurable(store.signed, JSON.stringify(signed), 0o600);
}

export function readSigned(store: Store): Promise<z.infer<typeof signedSchema> | undefined> {
  return readRecord(store.signed, 4 * LONGEST_SIGNED, signedSchema);
}

/** Nothing of an index is parsed before this. @throws AgentError `release.*`, `upgrade.damaged`, `upgrade.format` */
export async function verifyStore(paths: Pick<Paths, 'state' | 'config'>, store: Store): Promise<Verified> {
  const signed = await readSigned(store);
  if (signed === undefined || (await digestOfIndex(store.index)) !== store.bundle)
    throw damaged('its index on this node is missing or was changed');
  const verdict = await verifyRelease(paths, 'image', signed, store.bundle);
  return { ...verdict, header: await readHeader(store.index) };
}

/** @returns false for a damaged one @throws AgentError `disk.full` */
export async function putRecord(store: Store, record: Buffer): Promise<boolean> {
  if (contentOf(record) === undefined) return false;
  // One digest in 16 starts so: about every half MiB.
  if (record.readUInt8() < 16) await needReserve(store);
  await writePlain(path.join(store.chunks, nameOf(record)), record);
  return true;
}

/** A damaged one is removed, so that it is fetched again. */
export async function storedChunk(
  store: Store,
  sha256: string,
): Promise<{ readonly record: Buffer; readonly bytes: Buffer } | undefined> {
  if (!hasChunk(store, sha256)) return undefined;
  const file = path.join(store.chunks, sha256);
  const record = await readPlain(file);
  const bytes = record && nameOf(record) === sha256 ? contentOf(record) : undefined;
  if (record !== undefined && bytes !== undefined) return { record, bytes };
  await files.remove(file);
  return undefined;
}

export function hasChunk(store: Store, sha256: string): boolean {
  return files.markOf(path.join(store.chunks, sha256)) !== undefined;
}

/** Those of {@link Store.missing} that have not arrived since. */
export async function* stillMissing(store: Store): AsyncGenerator<string> {
  for await (const piece of fileStream.piecesOf(store.missing))
    for (const sha256 of digestsIn(piece)) if (!hasChunk(store, sha256)) yield sha256;
}

export function digestsIn(bytes: Buffer): string[] {
  return bytes.toString('hex').match(/.{64}/g) ?? [];
}

export async function removeOtherStores({ folder, bundle }: Store, alsoKept?: string): Promise<void> {
  const parent = path.dirname(folder);
  for (const { name } of (await files.list(parent)) ?? [])
    if (name !== bundle && name !== alsoKept) await folders.removeTree(path.join(parent, name));
}

async function needReserve({ folder }: Store): Promise<void> {
  const free = Math.floor((await files.freeBytes(folder)) / 2 ** 20);
  if (free >= RESERVE_MIB) return;
  throw new AgentError({
    code: 'disk.full',
    exit: 'storage',
    message: `the state partition is full: ${free} MiB are left, and an upgrade leaves ${RESERVE_MIB} MiB free`,
    fix: 'free some space in /home or /var/log/journal',
  });
}
