/**
 * Stand-in for the LAN and the TLS of the peer channel. Requests, signatures, keys and size limits are the agent's own;
 * there is no handshake, and no limit of connections.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import type { Answerer } from '../../../../agent/base/host/peer-stream.ts';
import { clock } from '../../../../agent/base/host.ts';
import type { Transport } from '../../../../agent/cluster/discovery/channel/types.ts';
import type { Controller } from '../../../../agent/cluster/engine/controller.ts';

export interface Packet {
  readonly from: string;
  readonly to: string;
  /** Absent to close a stream. */
  readonly body?: Buffer;
  /** Of the first packet of a connection. */
  readonly session?: { readonly identity: string; readonly key: Buffer; readonly exported: Buffer };
  /** Names a connection that stays. */
  readonly stream?: string | undefined;
}

/** A machine that is off sends neither. */
export interface Reply {
  readonly body?: Buffer;
  readonly failure?: 'ECONNREFUSED' | 'ECONNRESET' | 'TOO_LARGE' | 'UNKNOWN_KEY';
}

export interface Cable {
  readonly transport: Transport;
  receive(packet: Packet): Promise<Reply>;
  pull(): void;
}

type Server = Parameters<Transport['serve']>[0];
type Call = Parameters<Transport['call']>[0];

/** RFC 4279 */
const UNKNOWN_PSK_IDENTITY = 115;

export function createCable(from: string, send: (packet: Packet) => Promise<Reply>): Cable {
  let server: Server | undefined;
  let isPulled = false;
  const streams = new Map<string, Answerer>();

  const exchange = (packet: Packet, timeoutMs: number, mostBytes: number): Promise<Buffer> =>
    new Promise((resolve, reject) => {
      const fail = (code: string) => {
        const alert = code === 'UNKNOWN_KEY' ? { alert: UNKNOWN_PSK_IDENTITY } : {};
        reject(Object.assign(new Error(code), { code, ...alert }));
      };
      if (isPulled) return fail('ENETUNREACH');
      const cancel = clock.after(timeoutMs, () => fail('ETIMEDOUT'));
      void send(packet).then(({ body, failure }) => {
        if (body === undefined && failure === undefined) return;
        cancel();
        if (body === undefined || body.length > mostBytes) fail(failure ?? 'TOO_LARGE');
        else resolve(body);
      });
    });
  const connect = async (call: Call, stream?: string) => {
    const exported = randomBytes(32);
    const session = { identity: call.identity, key: Buffer.from(call.key), exported };
    const packet = { from, to: call.address, body: call.body(exported), session, stream };
    return { exported, body: await exchange(packet, call.timeoutMs, call.answerBytes) };
  };

  return {
    transport: {
      async serve(options) {
        server = options;
        const close = async () => {
          server = undefined;
        };
        return { port: options.port, close };
      },
      call: connect,
      async open(call) {
        const packet = { from, to: call.address, stream: randomUUID() };
        const ask = (body: Buffer, timeoutMs: number) =>
          exchange({ ...packet, body }, timeoutMs, call.streamBytes);
        return { ...(await connect(call, packet.stream)), stream: { ask, close: () => void send(packet) } };
      },
    },
    async receive({ from: address, body, session, stream = '' }) {
      if (isPulled) return {};
      if (server === undefined) return { failure: 'ECONNREFUSED' };
      if (session === undefined || body === undefined) return continueStream(streams, stream, body);
      const { identity, key, exported } = session;
      if (!key.equals(server.keyOf(identity, address) ?? Buffer.alloc(0))) return { failure: 'UNKNOWN_KEY' };
      if (body.length > server.bodyBytes) return { failure: 'TOO_LARGE' };
      const keep = stream === '' ? undefined : (answerer: Answerer) => void streams.set(stream, answerer);
      return { body: await server.answer({ address, identity, exported, body, keep }) };
    },
    pull() {
      isPulled = true;
      for (const answerer of streams.values()) answerer.closed?.();
    },
  };
}

async function continueStream(
  streams: Map<string, Answerer>,
  stream: string,
  message?: Buffer,
): Promise<Reply> {
  const answerer = streams.get(stream);
  const fits = message !== undefined && message.length <= (answerer?.mostBytes ?? 0);
  const body = fits ? await answerer?.answer(message).catch(() => undefined) : undefined;
  if (body !== undefined) return { body };
  streams.delete(stream);
  answerer?.closed?.();
  return { failure: 'ECONNRESET' };
}

/** In place of the controllers `links` and `beacon`: nodes learn of each other from gossip alone. */
export function linkController(address: string): Controller {
  const addresses = [{ family: 'IPv4', address, prefix: 16 }] as const;
  const links = [{ name: 'eth0', index: 2, mac: '02:00:00:00:00:01', multicast: true, addresses }];
  return {
    name: 'links',
    inputs: [],
    outputs: ['links', 'contacts'],
    reconcile: async () => ({ outputs: { links, contacts: [] } }),
  };
}
