/** A backup file is a tar archive, compressed by gzip and encrypted by age: standard tools open it too. */
import * as path from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGunzip, createGzip } from 'node:zlib';
import type { Decrypter, Encrypter } from 'age-encryption';
import { extract, pack } from 'tar-stream';
import { AgentError, isExpected } from '../../../base/errors.ts';
import { fileStream, files } from '../../../base/host.ts';
import { verified } from '../../../cluster/etcd/snapshot.ts';
import { FORMAT, type Manifest, manifestSchema, PARTS, partsOf } from '../manifest.ts';
import { verifyState } from '../states.ts';

const MANIFEST_BYTES = 2 ** 20;
/** etcd and the roles share the disk with the work folder. */
const SPARE_BYTES = 128 * 2 ** 20;

/** The file appears whole or not at all. @param folder holds the parts. @returns its size */
export async function writeBackup(
  file: string,
  folder: string,
  manifest: Manifest,
  lock: Encrypter,
  signal: AbortSignal,
): Promise<number> {
  const tar = pack();
  const fill = async (): Promise<void> => {
    tar.entry({ name: PARTS.manifest, mode: 0o600 }, JSON.stringify(manifest, undefined, 2));
    for (const name of partsOf(manifest)) {
      const part = path.join(folder, name);
      const entry = tar.entry({ name, mode: 0o600, size: (await files.look(part))?.size ?? 0 });
      await pipeline(Readable.from(fileStream.piecesOf(part)), entry as unknown as NodeJS.WritableStream);
    }
    tar.finalize();
  };
  const zipped = Readable.from(tar).compose(createGzip(), { signal });
  try {
    const sealed = lock.encrypt(ReadableStream.from<Uint8Array>(zipped));
    // The writer gets the error, whenever it starts to read.
    zipped.on('error', () => {});
    fill().catch((error: Error) => zipped.destroy(error));
    return await fileStream.writeStreamDurable(file, await sealed);
  } finally {
    zipped.destroy();
  }
}

/**
 * Unpack a backup into an empty folder, and check every part.
 *
 * @throws AgentError `backup.wrong-key`, `backup.foreign`, `backup.newer`, `backup.damaged`, and of the disk
 */
export async function readBackup(
  file: string,
  folder: string,
  key: Decrypter,
  signal: AbortSignal,
): Promise<Manifest> {
  const tar = extract();
  let manifest: Manifest | undefined;
  try {
    const plain = await key.decrypt(ReadableStream.from<Uint8Array>(fileStream.piecesOf(file)));
    const read = pipeline(Readable.from(plain), createGunzip(), tar as unknown as NodeJS.WritableStream, {
      signal,
    }).then(
      () => {},
      (error: unknown) => error,
    );
    let missing = new Set<string>();
    for await (const entry of tar) {
      const { name, size = 0 } = entry.header;
      const pieces = entry as AsyncIterable<Buffer>;
      if (manifest === undefined) {
        if (name !== PARTS.manifest || size > MANIFEST_BYTES) throw foreign(file);
        manifest = parseManifest(file, Buffer.concat(await Array.fromAsync(pieces)).toString());
        missing = new Set(partsOf(manifest));
      } else if (missing.delete(name))
        await writePart(
          path.join(folder, name),
          size,
          name.endsWith('.db') ? verified(pieces, name) : pieces,
        );
      else entry.resume();
    }
    const failure = await read;
    if (failure !== undefined) throw failure;
    if (manifest === undefined) throw foreign(file);
    if (missing.size > 0) throw new Error(`missing: ${[...missing].join(', ')}`);
    for (const [role, record] of Object.entries(manifest.states)) await verifyState(folder, role, record);
    return manifest;
  } catch (error) {
    signal.throwIfAborted();
    throw explained(file, error as Error, manifest !== undefined);
  }
}

export function foreign(file: string): AgentError {
  return new AgentError({
    code: 'backup.foreign',
    exit: 'usage',
    message: `${file} is not a Cluster-OS backup`,
    fix: 'name a file of node-agent backup create; for an etcd snapshot, use node-agent recover --from-snapshot',
  });
}

async function writePart(file: string, size: number, pieces: AsyncIterable<Buffer>): Promise<void> {
  const folder = path.dirname(file);
  await files.needFolder(folder, 0o700);
  if ((await files.freeBytes(folder)) < size + SPARE_BYTES) {
    throw new AgentError({
      code: 'disk.full',
      exit: 'storage',
      message: `cannot unpack the backup: ${folder} needs ${Math.ceil((size + SPARE_BYTES) / 2 ** 20)} MiB`,
      fix: 'free some space on the disk',
    });
  }
  await fileStream.writeStreamDurable(file, pieces);
}

function parseManifest(file: string, text: string): Manifest {
  const value = JSON.parse(text);
  if (value?.version > FORMAT) {
    throw new AgentError({
      code: 'backup.newer',
      exit: 'refused',
      message: `${file} has format ${Number(value.version)}, and this agent reads up to ${FORMAT}`,
      fix: 'use an image at least as new as the one that took the backup',
    });
  }
  const { data } = manifestSchema.safeParse(value);
  if (data === undefined) throw foreign(file);
  return data;
}

/** The libraries throw plain errors. */
function explained(file: string, cause: Error, hasManifest: boolean): Error {
  if (isExpected(cause, 'backup.', 'disk.full', 'file.')) return cause;
  if (!hasManifest && (isExpected(cause, 'Z_DATA_ERROR') || /tar header/.test(cause.message)))
    return foreign(file);
  if (/^no identity matched/.test(cause.message)) {
    return new AgentError({
      code: 'backup.wrong-key',
      exit: 'refused',
      message: `cannot decrypt ${file}: wrong passphrase or identity`,
      fix: 'retry with the passphrase or the identity that the backup was made for',
      cause,
    });
  }
  return new AgentError({
    code: 'backup.damaged',
    exit: 'refused',
    message: `${file} is truncated or damaged`,
    evidence: cause.message,
    fix: 'copy it again, or use an earlier backup',
    cause,
  });
}
