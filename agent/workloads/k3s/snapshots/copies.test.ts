import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Answerer } from '../../../base/host/peer-stream.ts';
import type { PeerChannel } from '../../../cluster/discovery/channel/channel.ts';
import type { Handler } from '../../../cluster/discovery/channel/types.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { IDS } from '../../../testing/snapshot.ts';
import { fetchSnapshot, sendSnapshots, type Tokens } from './copies.ts';

const [SERVER, COPY, WORKER] = IDS;
const TOKENS: Tokens = { cluster: 'c', agentToken: 'a'.repeat(64), serverToken: '5'.repeat(64) };

/** A channel from one node to the server, without a network. */
function channelFrom(id: string) {
  const handlers = new Map<string, Handler>();
  const open = async (_target: unknown, kind: string, body: unknown) => {
    let answerer: Answerer | undefined;
    const keep = (next: Answerer) => {
      answerer = next;
    };
    try {
      const answer = await handlers.get(kind)?.({ id } as never, body, keep);
      const ask = (message: Buffer) => answerer?.answer(message) ?? assert.fail('nobody answers');
      return { answer, peer: { id: SERVER }, stream: { ask, close: () => answerer?.closed?.() } };
    } catch (error) {
      return { refused: { code: 'failed', reason: (error as Error).message } };
    }
  };
  const handle = (kind: string, handler: Handler) => void handlers.set(kind, handler);
  return { handle, open } as unknown as Pick<PeerChannel, 'handle' | 'open'>;
}

const card = { id: SERVER, addresses: ['192.0.2.1'], ports: { peer: 7947 } };
const get = ((name: string) => (name === 'cards' ? [{ card }] : undefined)) as View['get'];

test('a node that may have a copy gets all of it and the tokens; any other gets nothing', async (t) => {
  const { folder, put } = makeSandbox(t);
  const pages = randomBytes(3 * 2 ** 20);
  let bytes = Buffer.concat([pages, createHash('sha256').update(pages).digest()]);
  put('sent/other', '');
  const fetchTo = async (id: string, name: string) => {
    const told: Tokens[] = [];
    const channel = channelFrom(id);
    sendSnapshots(channel, {
      folder: `${folder}/sent`,
      tokensFor: async (node) => (node === COPY ? TOKENS : undefined),
      take: async (file) => writeFileSync(file, bytes),
    });
    const wanted = { server: SERVER, file: `${folder}/${name}`, signal: new AbortController().signal };
    await fetchSnapshot(channel, get, wanted, async (tokens) => void told.push(tokens));
    return told;
  };
  assert.deepEqual(await fetchTo(COPY, 'copy.db'), [TOKENS]);
  assert.ok(readFileSync(`${folder}/copy.db`).equals(bytes));
  await assert.rejects(fetchTo(WORKER, 'stolen.db'), {
    code: 'node.silent',
    evidence: /refused to send a snapshot/,
  });
  bytes = bytes.subarray(0, -1);
  await assert.rejects(fetchTo(COPY, 'half.db'), { code: 'etcd.rejected' });
  assert.deepEqual(readdirSync(folder).sort(), ['copy.db', 'sent']);
});
