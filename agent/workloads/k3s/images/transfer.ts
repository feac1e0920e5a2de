import { createHash } from 'node:crypto';
import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../../base/errors.ts';
import { fileStream, files } from '../../../base/host.ts';
import type { NodesSeen } from '../../../cluster/discovery/call-node.ts';
import type { PeerChannel } from '../../../cluster/discovery/channel/channel.ts';
import { receiveFile, sendFile } from '../../../cluster/discovery/file-transfer.ts';
import { type Archive, archiveFile, fileOf } from './archives.ts';

const KIND = 'container-images';
/** From a busy disk and over a slow network. */
const PIECE_MS = 30_000;

const question = z.object({ file: archiveFile });
const answerSchema = z.object({ bytes: z.int().min(1).optional() });

/** Every member may have the archives of this node: all nodes get them. */
export function offerArchives(channel: Pick<PeerChannel, 'handle'>, folder: string): void {
  channel.handle(KIND, async (_peer, body, keep) => {
    const file = path.join(folder, question.parse(body).file);
    const found = await files.look(file);
    if (found?.kind !== 'file') return {};
    keep?.(sendFile(file));
    return { bytes: found.size };
  });
}

/**
 * Copy an archive from another node. It appears complete, or not at all.
 *
 * @returns false when that node does not have it
 * @throws AgentError `node.silent`, `image.damaged`, `disk.full`, `file.unwritable`
 */
export async function fetchArchive(
  channel: Pick<PeerChannel, 'open'>,
  nodes: NodesSeen,
  id: string,
  { name, ...archive }: Archive & { readonly name: string },
  folder: string,
  signal: AbortSignal,
): Promise<boolean> {
  const file = fileOf(name, archive);
  const request = { kind: KIND, body: { file }, pieceMs: PIECE_MS, mostBytes: archive.bytes, signal };
  return receiveFile(channel, nodes, id, request, async (answer, pieces) => {
    if (answerSchema.parse(answer).bytes !== archive.bytes) return false;
    await fileStream.writeStreamDurable(path.join(folder, file), verified(pieces, archive, name));
    return true;
  });
}

/** The same pieces. @throws AgentError `image.damaged` at their end, unless they are the archive */
export async function* verified(
  pieces: AsyncIterable<Uint8Array>,
  { sha256 }: Pick<Archive, 'sha256'>,
  name: string,
): AsyncGenerator<Uint8Array, void, void> {
  const hash = createHash('sha256');
  for await (const piece of pieces) {
    hash.update(piece);
    yield piece;
  }
  if (hash.digest('hex') === sha256) return;
  throw new AgentError({
    code: 'image.damaged',
    exit: 'notDone',
    message: `${name} changed while it was being copied`,
    fix: 'load it again: node-agent image load FILE',
  });
}
