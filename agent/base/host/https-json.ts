import type { ClientRequest, IncomingMessage } from 'node:http';
import { createSecureContext } from 'node:tls';
import { loadHttp, loadHttps } from './http-modules.ts';
import { createSplitter } from './line-splitter.ts';

/**
 * HTTPS with client certificates: one JSON document sent, one received, or a stream of lines. One pool of
 * connections per origin; idle ones are closed after 70 s.
 */
export interface Origin {
  /**
   * POST a JSON document and read the whole answer, whatever its status.
   *
   * @throws HttpsFailure
   */
  post(path: string, body: unknown, options: PostOptions): Promise<Answer>;
  /** The same by another method, with or without a document. @throws HttpsFailure */
  ask(message: Message, path: string, options: PostOptions): Promise<Answer>;
  /**
   * POST a JSON document and yield the answer's lines as they come. Reading slowly slows the sender. Leaving
   * the loop, or the signal, ends the connection.
   *
   * @throws HttpsFailure
   */
  lines(path: string, body: unknown, options: LinesOptions): AsyncGenerator<string, void, void>;
  /** End everything at once. */
  destroy(): void;
}

interface Answer {
  readonly status: number;
  readonly text: string;
  /** The server's clock, in whole seconds: ms since the epoch (RFC 9110, 6.6.1). */
  readonly clockMs: number | undefined;
}

interface OriginOptions {
  /** PEM; absent for http. */
  readonly tls?: { readonly ca: string; readonly certificate: string; readonly key: string } | undefined;
  /** For TCP and the TLS handshake together. */
  readonly connectMs: number;
}

interface PostOptions {
  readonly timeoutMs: number;
  readonly maxBytes: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
}

interface LinesOptions {
  /** Until the first line. */
  readonly openMs: number;
  /** Between two pieces of the answer; absent: no limit. */
  readonly idleMs?: number | undefined;
  readonly maxLineBytes: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
}

const CONNECTIONS = 16;
/** A calm node asks some servers once a minute, and a handshake costs several requests. */
const IDLE_MS = 70_000;
/** Of a stream, held for a slow reader before the connection is paused. */
const HELD_BYTES = 256 * 1024;

/** @throws Error for a certificate that cannot be used, or an address that is none */
export function openOrigin(url: string, { tls, connectMs }: OriginOptions): Origin {
  const { protocol, hostname, port } = new URL(url);
  const module = protocol === 'https:' ? loadHttps() : loadHttp();
  const agent = new module.Agent({
    ...{ keepAlive: true, keepAliveMsecs: 10_000, maxSockets: CONNECTIONS, timeout: IDLE_MS },
    // One context for all connections: making it costs more than a handshake.
    ...(tls && {
      secureContext: createSecureContext({
        ...{ ca: tls.ca, cert: tls.certificate, key: tls.key, minVersion: 'TLSv1.2' },
      }),
    }),
  });
  const target = { hostname: hostname.replace(/^\[(.*)\]$/, '$1'), port, agent };
  const send: Send = (path, headers, method) => module.request({ ...target, path, headers, method });
  const way = { send, connectMs };
  return {
    post: (path, body, options) => exchangeWhole(way, path, { method: 'POST', body }, options),
    ask: (message, path, options) => exchangeWhole(way, path, message, options),
    lines: (path, body, options) => lines(way, path, body, options),
    destroy: () => agent.destroy(),
  };
}

type Send = (path: string, headers: Readonly<Record<string, string>>, method: string) => ClientRequest;

export interface Message {
  readonly method: 'POST' | 'GET' | 'PATCH' | 'DELETE';
  readonly body?: unknown;
}

/** How requests get there. */
interface Way {
  readonly send: Send;
  readonly connectMs: number;
}

async function exchangeWhole(
  way: Way,
  path: string,
  message: Message,
  { timeoutMs, maxBytes, headers, signal }: PostOptions,
): Promise<Answer> {
  const chunks: Buffer[] = [];
  let size = 0;
  let status = 0;
  let clockMs: number | undefined;
  let limit: NodeJS.Timeout | undefined;
  let onAbort = () => {};
  try {
    await new Promise<void>((resolve, reject) => {
      const exchange = dispatch(way, path, message, headers, {
        start: (code, date) => {
          status = code;
          clockMs = Date.parse(date ?? '') || undefined;
        },
        data: (chunk) => {
          size += chunk.length;
          if (size > maxBytes) exchange.fail('too-large', `the answer has more than ${maxBytes} bytes`);
          else chunks.push(chunk);
        },
        end: resolve,
        error: reject,
      });
      limit = setTimeout(() => exchange.fail('timeout', `no answer after ${timeoutMs} ms`), timeoutMs);
      onAbort = () => exchange.fail('aborted', 'given up');
      signal?.addEventListener('abort', onAbort, { once: true });
      if (signal?.aborted) onAbort();
    });
  } finally {
    clearTimeout(limit);
    signal?.removeEventListener('abort', onAbort);
  }
  return { status, text: Buffer.concat(chunks).toString('utf8'), clockMs };
}

async function* lines(
  way: Way,
  path: string,
  body: unknown,
  { openMs, idleMs, maxLineBytes, headers, signal }: LinesOptions,
): AsyncGenerator<string, void, void> {
  const queue: Buffer[] = [];
  let held = 0;
  let ended = false;
  let failure: HttpsFailure | undefined;
  let wake = () => {};
  let limit: NodeJS.Timeout | undefined;
  let refusal: number | undefined;
  let paused = false;
  const within = (ms: number | undefined) => {
    clearTimeout(limit);
    if (ms !== undefined) limit = setTimeout(() => exchange.fail('timeout', `no data for ${ms} ms`), ms);
  };
  const exchange = dispatch(way, path, { method: 'POST', body }, headers, {
    start: (status) => {
      // A refused stream's answer is a line too: it says why.
      if (status >= 300) refusal = status;
    },
    data: (chunk) => {
      queue.push(chunk);
      held += chunk.length;
      paused = held > HELD_BYTES;
      if (paused) exchange.pause();
      within(paused ? undefined : idleMs);
      wake();
    },
    end: () => {
      ended = true;
      wake();
    },
    error: (error) => {
      failure = error;
      wake();
    },
  });
  const onAbort = () => exchange.fail('aborted', 'given up');
  signal.addEventListener('abort', onAbort, { once: true });
  if (signal.aborted) onAbort();
  within(openMs);
  try {
    const splitter = createSplitter(maxLineBytes);
    for (;;) {
      const chunk = queue.shift();
      if (chunk !== undefined) {
        held -= chunk.length;
        yield* cut(splitter, chunk);
        if (paused && held <= HELD_BYTES / 2) {
          paused = false;
          exchange.resume();
          within(idleMs);
        }
      } else if (failure !== undefined) {
        throw failure;
      } else if (ended) {
        const rest = splitter.rest();
        if (refusal !== undefined) throw new HttpsFailure('broken', true, rest, undefined, refusal);
        if (rest.trim() !== '') yield rest;
        return;
      } else {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
    }
  } finally {
    clearTimeout(limit);
    signal.removeEventListener('abort', onAbort);
    if (!ended && failure === undefined) exchange.fail('aborted', 'the reader disconnected');
  }
}

interface Events {
  start(status: number, date: string | undefined): void;
  data(chunk: Buffer): void;
  end(): void;
  /** Once, and nothing after it. */
  error(failure: HttpsFailure): void;
}

interface Exchange {
  /** End it now with this failure. */
  fail(reason: FailureReason, message: string): void;
  pause(): void;
  resume(): void;
}

function dispatch(
  { send, connectMs }: Way,
  path: string,
  { method, body }: Message,
  headers: Readonly<Record<string, string>> = {},
  events: Events,
): Exchange {
  let sent = false;
  let over = false;
  let answer: IncomingMessage | undefined;
  const text = Buffer.from(body === undefined ? '' : JSON.stringify(body));
  const kind = { 'content-type': 'application/json', 'content-length': String(text.length) };
  const request = send(path, { ...kind, ...headers }, method);
  const finish = (failure: HttpsFailure) => {
    if (over) return;
    over = true;
    events.error(failure);
  };
  const fail = (reason: FailureReason, message: string) => {
    finish(new HttpsFailure(reason, sent, message));
    request.destroy();
  };
  request.on('socket', (socket) => {
    sent = request.reusedSocket;
    if (sent) return;
    const limit = setTimeout(() => fail('timeout', `no connection after ${connectMs} ms`), connectMs);
    socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
      clearTimeout(limit);
      sent = true;
    });
    socket.once('close', () => clearTimeout(limit));
  });
  request.on('response', (response) => {
    answer = response;
    if (!over) events.start(response.statusCode ?? 0, response.headers.date);
    response.on('data', (chunk: Buffer) => {
      if (!over) events.data(chunk);
    });
    response.on('error', (error) => finish(failureOf(error, sent)));
    response.on('end', () => {
      if (over) return;
      over = true;
      events.end();
    });
  });
  request.on('error', (error) => finish(failureOf(error, sent)));
  request.end(text);
  return {
    fail,
    pause: () => answer?.pause(),
    resume: () => {
      if (!over) answer?.resume();
    },
  };
}

function cut(splitter: ReturnType<typeof createSplitter>, chunk: Buffer): string[] {
  try {
    return splitter.push(chunk);
  } catch (cause) {
    throw new HttpsFailure('too-large', true, (cause as Error).message, cause);
  }
}

type FailureReason = 'refused' | 'timeout' | 'tls' | 'too-large' | 'broken' | 'aborted';

/** Why there is no answer. */
export class HttpsFailure extends Error {
  readonly reason: FailureReason;
  /** The request, or a part of it, may have reached the server. */
  readonly sent: boolean;
  /** The status, when the server refused a stream. */
  readonly status: number | undefined;

  constructor(reason: FailureReason, sent: boolean, message: string, cause?: unknown, status?: number) {
    super(message, { cause });
    this.name = 'HttpsFailure';
    this.reason = reason;
    this.sent = sent;
    this.status = status;
  }
}

/** From what Node, the socket or OpenSSL says. @param sent the request was written, in whole or in part */
function failureOf(error: Error, sent: boolean): HttpsFailure {
  if (error instanceof HttpsFailure) return error;
  const code = (error as NodeJS.ErrnoException).code ?? error.name;
  const message = `${code}: ${error.message}`.slice(0, 300);
  // An alert against our certificate comes after the request was written (TLS 1.3), yet before it is read.
  if (AGAINST_US.test(code)) return new HttpsFailure('tls', false, message, error);
  if (TLS.test(code)) return new HttpsFailure('tls', sent, message, error);
  return new HttpsFailure(sent ? 'broken' : 'refused', sent, message, error);
}

const AGAINST_US = /_ALERT_(\w*CERTIFICATE\w*|UNKNOWN_CA|HANDSHAKE_FAILURE|ACCESS_DENIED)$/;
const TLS = /^(ERR_SSL_|ERR_TLS_|CERT_|EPROTO$|SELF_SIGNED|DEPTH_ZERO|UNABLE_TO_|HOSTNAME_MISMATCH)/;
