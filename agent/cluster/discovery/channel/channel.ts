import { AgentError } from '../../../base/errors.ts';
import type { PeerStream } from '../../../base/host/peer-stream.ts';
import type { PskServer } from '../../../base/host/peer-tls.ts';
import { peerTls } from '../../../base/host.ts';
import { answerRequest } from './answering.ts';
import { callPeer } from './calling.ts';
import { BODY_BYTES } from './envelope.ts';
import { refusalOfClient } from './tls-refusals.ts';
import type { Called, CallOptions, ChannelDeps, Handler, Target } from './types.ts';

export interface PeerChannel {
  /** @throws Error when the kind is taken */
  handle(kind: string, handler: Handler): void;
  /** Never throws; at most 5 s. */
  call(target: Target, kind: string, body: unknown, options?: CallOptions): Promise<Called>;
  /**
   * The same on a connection that stays, for many messages of up to `streamBytes` each, which the handler takes over.
   * A peer that is evicted or has an old cluster key by then gets no more answers.
   */
  open(
    target: Target,
    kind: string,
    body: unknown,
    options: CallOptions & { readonly streamBytes: number },
  ): Promise<Called & { readonly stream?: PeerStream | undefined }>;
  /**
   * Listen on a port; on another one when it changed.
   *
   * @throws AgentError `discovery.port-busy`, `discovery.port-refused`
   */
  start(port: number, host?: string): Promise<{ readonly port: number }>;
  stop(): Promise<void>;
}

const TIMEOUT_MS = 5_000;
/** A rack behind one address (NAT, containers) must get through; one hostile machine must not take all. */
const PLACES = { connections: 64, connectionsOfOneAddress: 24 };

/**
 * The channel between agents on the LAN: HTTPS under a key derived from the cluster's, in which both sides prove
 * their identity in each exchange. Everything is bounded: connections, bytes, time.
 */
export function createPeerChannel(deps: ChannelDeps): PeerChannel {
  const handlers = new Map<string, Handler>();
  const timeoutMs = deps.timeoutMs ?? TIMEOUT_MS;
  const { transport = peerTls } = deps;
  let server: PskServer | undefined;
  let wanted: string | undefined;
  const stop = async () => {
    const old = server;
    server = undefined;
    wanted = undefined;
    await old?.close();
  };
  return {
    handle(kind, handler) {
      if (handlers.has(kind)) throw new Error(`two handlers for ${kind}`);
      handlers.set(kind, handler);
    },
    call: (target, kind, body, options = {}) =>
      callPeer(deps, target, kind, body, { ...options, timeoutMs: options.timeoutMs ?? timeoutMs }),
    async open(target, kind, body, { streamBytes, ...options }) {
      let stream: PeerStream | undefined;
      const called = await callPeer(deps, target, kind, body, {
        ...options,
        timeoutMs: options.timeoutMs ?? timeoutMs,
        exchange: async (call) => {
          const got = await transport.open({ ...call, streamBytes });
          stream = got.stream;
          return got;
        },
      });
      if (called.peer !== undefined) return { ...called, stream };
      stream?.close();
      return called;
    },
    stop,
    async start(port, host) {
      if (server !== undefined && wanted === `${host} ${port}`) return { port: server.port };
      await stop();
      try {
        server = await transport.serve({
          port,
          ...(host === undefined ? {} : { host }),
          keyOf: (identity, address) => keyOf(deps, identity, address),
          answer: (request) => answerRequest(deps, handlers, request),
          onRefused: (address, code) => {
            const refused = refusalOfClient(code);
            if (refused) deps.refusals.record(address, refused.code, refused.reason);
          },
          bodyBytes: BODY_BYTES,
          timeoutMs,
          places: PLACES,
          isKnown: (address) => deps.isKnown?.(address) ?? false,
        });
      } catch (cause) {
        throw notListening(port, cause);
      }
      wanted = `${host} ${port}`;
      return { port: server.port };
    },
  };
}

/** The key that a client names; clients with another key differ by its fingerprint. */
function keyOf(deps: ChannelDeps, identity: string, address: string): Uint8Array | undefined {
  const [kind, name = ''] = identity.split(':', 2);
  const self = deps.self();
  if (kind === 'key' && /^[0-9a-f]{8}$/.test(name)) {
    const key = self?.keys.find((one) => one.fingerprint === name);
    if (key === undefined && self !== undefined && self.keys.length > 0) {
      deps.refusals.record(address, 'other-key', `it has another cluster key (fingerprint ${name})`);
    }
    return key?.channel;
  }
  if (kind === 'rekey') {
    const known = [...(self?.keys ?? []), ...(self?.retired ?? [])].find((one) => one.fingerprint === name);
    if (known === undefined && self !== undefined && self.keys.length > 0) {
      deps.refusals.record(
        address,
        'other-key',
        `its cluster key was never ours (fingerprint ${shown(name)})`,
      );
    }
    return known?.channel;
  }
  const token = kind === 'token' ? self?.tokens.find(({ id }) => id === name) : undefined;
  if (token === undefined) {
    deps.refusals.record(
      address,
      kind === 'token' ? 'token' : 'no-key',
      kind === 'token' ? 'its token is unknown, expired or used up' : 'it names no cluster key',
    );
  }
  return token?.key;
}

/** A stranger's words. */
function shown(name: string): string {
  return name.replace(/[^0-9a-f]/g, '?').slice(0, 8);
}

function notListening(port: number, cause: unknown): AgentError {
  const errno = (cause as NodeJS.ErrnoException).code ?? String(cause);
  const busy = errno === 'EADDRINUSE';
  return new AgentError({
    code: busy ? 'discovery.port-busy' : 'discovery.port-refused',
    exit: 'internal',
    message: busy
      ? `another program uses port ${port}/tcp, which other nodes need to reach this one`
      : `cannot listen on port ${port}/tcp: ${errno}`,
    fix: busy
      ? `stop the other program (ss -ltnp 'sport = :${port}'), or set discovery.port, the same on all nodes`
      : 'see journalctl -u node-agent; the agent retries automatically',
    cause,
  });
}
