import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import type { PeerStream } from '../../base/host/peer-stream.ts';
import { MOST_PACK_BYTES, wholeSchema } from './pack.ts';
import type { Link } from './sender.ts';
import type { Packs, Store } from './store.ts';

/** A message of the replica stream: JSON, its length before it (32 bits), and packs. */
interface Message {
  readonly json: unknown;
  readonly packs: Buffer;
}

export const MOST_MESSAGE_BYTES = MOST_PACK_BYTES + 64 * 1024;

const position = z.string().max(80);
const question = z.discriminatedUnion('ask', [
  z.object({ ask: z.literal('recent') }),
  z.object({ ask: z.literal('generations') }),
  z.object({ ask: z.literal('put'), after: position, last: position }),
  z.object({ ask: z.literal('next'), after: position, until: position }),
]);
const fault = z.object({ fault: z.string().max(500), code: z.string().max(50) });
const positions = z.array(position).max(1_000);
const generations = z.array(wholeSchema.extend({ at: position })).max(100_000);
const nextPacks = z.object({ after: position, last: position }).nullable();

/** Answer a request that came over a stream from a store. @param epoch of the asker */
export async function answerLink(store: Store, epoch: string, message: Buffer): Promise<Buffer> {
  try {
    return await answerQuestion(store, epoch, message);
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return encode({ fault: error.message, code: error.code });
  }
}

async function answerQuestion(store: Store, epoch: string, message: Buffer): Promise<Buffer> {
  const { json, packs } = decode(message);
  const asked = question.parse(json);
  if (asked.ask === 'recent') return encode(store.recent());
  if (asked.ask === 'generations') return encode(store.generations().slice(0, 1_000));
  if (asked.ask === 'put') return encode(await store.put(epoch, asked.after, packs));
  const next = store.has(asked.until) ? await store.next(asked.after, asked.until) : undefined;
  return next === undefined ? encode(null) : encode({ after: next.after, last: next.last }, next.packs);
}

/** The store at the other end of a stream. @param timeoutMs for each question */
export function linkOver(stream: PeerStream, timeoutMs: () => number): Link {
  const ask = async (json: z.input<typeof question>, packs?: Buffer) => {
    const answer = decode(await stream.ask(encode(json, packs), timeoutMs()));
    const { success, data } = fault.safeParse(answer.json);
    if (!success) return answer;
    throw new AgentError({ code: data.code, exit: 'notDone', message: data.fault });
  };
  return {
    recent: async () => positions.parse((await ask({ ask: 'recent' })).json),
    generations: async () => generations.parse((await ask({ ask: 'generations' })).json),
    put: async ({ after, last, packs }: Packs) =>
      position.parse((await ask({ ask: 'put', after, last }, packs)).json),
    next: async (after, until) => {
      const { json, packs } = await ask({ ask: 'next', after, until });
      const found = nextPacks.parse(json);
      return found === null ? undefined : { ...found, packs };
    },
    close: stream.close,
  };
}

function encode(json: unknown, packs: Buffer = Buffer.alloc(0)): Buffer {
  const text = Buffer.from(JSON.stringify(json));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(text.length);
  return Buffer.concat([length, text, packs]);
}

function decode(message: Buffer): Message {
  const end = 4 + message.readUInt32LE(0);
  return { json: JSON.parse(message.toString('utf8', 4, end)), packs: message.subarray(end) };
}
