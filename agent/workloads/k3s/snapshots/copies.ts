import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../../base/errors.ts';
import { fileStream, files } from '../../../base/host.ts';
import { nodesSeenIn } from '../../../cluster/discovery/call-node.ts';
import type { PeerChannel } from '../../../cluster/discovery/channel/channel.ts';
import { receiveFile, sendFile } from '../../../cluster/discovery/file-transfer.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import { verified } from '../../../cluster/etcd/snapshot.ts';
import { token } from '../membership.ts';

const KIND = 'kubernetes-snapshot';
/** etcd's own limit. */
const MOST_BYTES = 8 * 2 ** 30;
/** Before the first piece the server takes the snapshot. */
const PIECE_MS = 300_000;

/** A snapshot is of no use without them: k3s encrypts the keys of Kubernetes by the token of its servers. */
export const tokensSchema = z.object({ cluster: z.string(), agentToken: token, serverToken: token });
export type Tokens = z.infer<typeof tokensSchema>;

interface Sender {
  /** For files on their way. */
  readonly folder: string;
  /** Undefined for a node that may have no copy, and where there is no server. */
  tokensFor(node: string): Promise<Tokens | undefined>;
  take(file: string, signal: AbortSignal): Promise<unknown>;
}

/** Send a new snapshot to each node that asks and may have one. */
export function sendSnapshots(
  channel: Pick<PeerChannel, 'handle'>,
  { folder, tokensFor, take }: Sender,
): void {
  channel.handle(KIND, async ({ id }, _body, keep) => {
    const tokens = await tokensFor(id);
    if (keep === undefined || tokens === undefined) {
      throw new AgentError({
        code: 'k3s.no-copy',
        exit: 'refused',
        message: 'the server refused to send a snapshot to this node',
      });
    }
    const file = files.temporaryBeside(path.join(folder, 'sent.db'));
    const closed = new AbortController();
    const after = () => {
      closed.abort();
      return files.remove(file);
    };
    keep(sendFile(file, { before: () => take(file, closed.signal), after }));
    return tokens;
  });
}

/**
 * Have a server take a snapshot and write it here.
 *
 * @param tell gets the tokens before there is a file
 * @throws AgentError `node.silent`, `k3s.no-copy`, and of the disk
 */
export async function fetchSnapshot(
  channel: Pick<PeerChannel, 'open'>,
  get: View['get'],
  { server, file, signal }: { readonly server: string; readonly file: string; readonly signal: AbortSignal },
  tell: (tokens: Tokens) => Promise<void>,
): Promise<{ readonly bytes: number }> {
  const nodes = nodesSeenIn({ get });
  const request = { kind: KIND, body: {}, pieceMs: PIECE_MS, mostBytes: MOST_BYTES, signal };
  return receiveFile(channel, nodes, server, request, async (answer, pieces) => {
    await tell(tokensSchema.parse(answer));
    return { bytes: await fileStream.writeStreamDurable(file, verified(pieces, server)) };
  });
}
