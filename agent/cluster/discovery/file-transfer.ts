import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import type { Answerer, PeerStream } from '../../base/host/peer-stream.ts';
import { fileParts } from '../../base/host.ts';
import { callNode, type NodesSeen } from './call-node.ts';
import type { PeerChannel } from './channel/channel.ts';

/** Files between nodes: on a connection that stays, the receiver asks for one piece after the other. */

const PIECE_BYTES = 2 ** 20;
const NEXT = Buffer.alloc(1);

interface Sending {
  /** Makes the file, once the receiver wants the first piece. */
  readonly before?: () => Promise<unknown>;
  /** The connection has ended. */
  readonly after?: () => unknown;
}

/** For `keep` of a handler: the pieces of a file, and an empty one at its end. */
export function sendFile(file: string, { before, after }: Sending = {}): Answerer {
  const reader = fileParts.openReader(path.dirname(file));
  let sent: number | undefined;
  return {
    mostBytes: NEXT.length,
    async answer() {
      if (sent === undefined) await before?.();
      const piece = await reader.read(path.basename(file), sent ?? 0, PIECE_BYTES);
      sent = (sent ?? 0) + piece.length;
      return piece;
    },
    closed: () => void reader.close().finally(after),
  };
}

interface Request {
  readonly kind: string;
  readonly body: unknown;
  /** For one piece. */
  readonly pieceMs: number;
  /** More is an error. */
  readonly mostBytes: number;
  readonly signal: AbortSignal;
}

/**
 * Ask a node for a file.
 *
 * @param take gets what the handler answered, and the pieces, which must be verified
 * @throws AgentError `node.silent`; whatever `take` throws
 */
export async function receiveFile<T>(
  channel: Pick<PeerChannel, 'open'>,
  nodes: NodesSeen,
  id: string,
  { kind, body, pieceMs, mostBytes, signal }: Request,
  take: (answer: unknown, pieces: AsyncIterable<Buffer>) => Promise<T>,
): Promise<T> {
  let stream: PeerStream | undefined;
  const call: PeerChannel['call'] = async (target) => {
    const called = await channel.open(target, kind, body, { streamBytes: PIECE_BYTES });
    stream = called.stream;
    return called;
  };
  const next = async () => {
    signal.throwIfAborted();
    if (stream === undefined) throw brokenOff(id, 'it keeps no connection');
    return stream.ask(NEXT, pieceMs).catch((cause: Error) => {
      throw brokenOff(id, cause.message, cause);
    });
  };
  async function* pieces() {
    let bytes = 0;
    for (let piece = await next(); piece.length > 0; piece = await next()) {
      bytes += piece.length;
      if (bytes > mostBytes) throw brokenOff(id, `it sends more than ${mostBytes} bytes`);
      yield piece;
    }
  }
  try {
    return await take(await callNode({ call }, nodes, id, kind, body), pieces());
  } finally {
    stream?.close();
  }
}

function brokenOff(id: string, evidence: string, cause?: Error): AgentError {
  return new AgentError({
    code: 'node.silent',
    exit: 'notRunning',
    message: `${id} did not send the whole file`,
    evidence,
    cause,
  });
}
