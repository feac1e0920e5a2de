/** Bundles between nodes. Every node that has one supplies it, and no supplier is trusted. */
import * as path from 'node:path';
import * as z from 'zod';
import { AgentError, expected } from '../../../base/errors.ts';
import { files } from '../../../base/host.ts';
import { nodesSeenIn, targetOf } from '../../../cluster/discovery/call-node.ts';
import { receiveFile, sendFile } from '../../../cluster/discovery/file-transfer.ts';
import { verifyRelease } from '../../../node/release/trust.ts';
import { digest, LONGEST_RECORD, nameOf, recordsIn } from '../../../node/slots/bundle.ts';
import { LARGEST_INDEX } from '../../../node/slots/index-file.ts';
import type { Slots } from '../../../node/slots/slots.ts';
import {
  digestsIn,
  putIndex,
  putRecord,
  readSigned,
  type Store,
  signedSchema,
  stillMissing,
  storedChunk,
  storeOf,
} from '../../../node/slots/store.ts';
import type { ServiceContext } from '../../../runtime/contract/service.ts';

type Peering = Pick<ServiceContext, 'channel' | 'paths' | 'get' | 'log'>;

const [INDEX, CHUNKS] = ['upgrade-index', 'upgrade-chunks'];
const question = z.object({ bundle: digest });
/** The other places of the peer channel stay free for the cluster. */
const MOST_RECEIVERS = 4;
const BATCH = 32;
const ANSWER_MS = 60_000;
const MOST_WANTED = 50_000;

export function offerBundles({ channel, paths, log }: Peering, slots: Pick<Slots, 'provide'>): void {
  let receivers = 0;
  let isProviding = false;
  const offered = (body: unknown): Store | undefined => {
    const store = storeOf(paths, question.parse(body).bundle);
    return receivers < MOST_RECEIVERS && files.markOf(store.complete) !== undefined ? store : undefined;
  };
  /** The receiver asks again. */
  const provide = async (store: Store, wanted: ReadonlySet<string>): Promise<void> => {
    isProviding = true;
    try {
      const list = path.join(store.folder, 'wanted');
      await files.writeVolatile(list, Buffer.from([...wanted].join(''), 'hex'), 0o600);
      await slots.provide(store.bundle, list);
    } catch (error) {
      log.warning('cannot supply a peer with the upgrade', { reason: String(error) });
    }
    isProviding = false;
  };
  channel.handle(INDEX, async (_peer, body, keep) => {
    const store = offered(body);
    if (store === undefined || keep === undefined) return {};
    receivers += 1;
    keep(sendFile(store.index, { after: () => receivers-- }));
    return (await readSigned(store)) ?? {};
  });
  channel.handle(CHUNKS, async (_peer, body, keep) => {
    const store = offered(body);
    if (store === undefined || keep === undefined) return false;
    const wanted = new Set<string>();
    receivers += 1;
    keep({
      mostBytes: BATCH * 32,
      async answer(message) {
        const records: Buffer[] = [];
        for (const sha256 of digestsIn(message)) {
          const found = await storedChunk(store, sha256);
          if (found !== undefined) records.push(found.record);
          else if (wanted.size < MOST_WANTED) wanted.add(sha256);
        }
        return Buffer.concat(records);
      },
      closed() {
        receivers -= 1;
        if (wanted.size > 0 && !isProviding) void provide(store, wanted);
      },
    });
    return true;
  });
}

/** @returns false when that node does not supply it now @throws AgentError `release.*`, `disk.full` */
export async function fetchIndex(
  context: Peering,
  peer: string,
  store: Store,
  signal: AbortSignal,
): Promise<boolean> {
  const request = {
    kind: INDEX,
    body: { bundle: store.bundle },
    pieceMs: ANSWER_MS,
    mostBytes: LARGEST_INDEX,
    signal,
  };
  const fetched = receiveFile(
    context.channel,
    nodesSeenIn(context),
    peer,
    request,
    async (answer, pieces) => {
      const signed = signedSchema.safeParse(answer).data;
      if (signed === undefined) return false;
      await verifyRelease(context.paths, 'image', signed, store.bundle);
      await putIndex(store, signed, pieces);
      return true;
    },
  );
  return (await fetched.catch((error) => expected(error, 'node.silent'))) ?? false;
}

/** Take what that node has of the missing chunks. @returns the bytes that arrived @throws AgentError `disk.full` */
export async function fetchChunks(
  context: Peering,
  peer: string,
  store: Store,
  signal: AbortSignal,
): Promise<number> {
  let bytes = 0;
  try {
    const target = targetOf(nodesSeenIn(context), peer);
    const options = { streamBytes: BATCH * LONGEST_RECORD };
    const { answer, stream } = await context.channel.open(target, CHUNKS, { bundle: store.bundle }, options);
    try {
      if (answer !== true || stream === undefined) return 0;
      for await (const batch of inBatches(stillMissing(store))) {
        signal.throwIfAborted();
        const records = await stream.ask(Buffer.from([...batch].join(''), 'hex'), ANSWER_MS).catch(brokenOff);
        for await (const record of recordsIn([records]))
          if (batch.has(nameOf(record)) && (await putRecord(store, record))) bytes += record.length;
      }
    } finally {
      stream?.close();
    }
  } catch (error) {
    expected(error, 'node.silent', 'upgrade.damaged');
  }
  return bytes;
}

async function* inBatches(digests: AsyncIterable<string>): AsyncGenerator<ReadonlySet<string>> {
  const batch = new Set<string>();
  for await (const sha256 of digests) {
    if (batch.add(sha256).size < BATCH) continue;
    yield batch;
    batch.clear();
  }
  if (batch.size > 0) yield batch;
}

function brokenOff(cause: Error): never {
  throw new AgentError({ code: 'node.silent', exit: 'notRunning', message: cause.message, cause });
}
