import type { Agent, IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { createSecureContext } from 'node:tls';
import { loadHttps } from './http-modules.ts';
import { createSplitter } from './line-splitter.ts';

/** PEM texts. */
interface Material {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
}

interface RelayOptions {
  readonly address: string;
  readonly port: number;
  /** Of the server on 127.0.0.1 that gets the requests. */
  readonly upstreamPort: number;
  /** Towards clients, who need a certificate too, and towards that server. */
  readonly tls: { readonly clients: Material; readonly upstream: Material };
  /** Passed on. */
  readonly headers: readonly string[];
  /** Whether the client at this address may send this document. */
  allows(address: string, path: string, body: unknown): boolean;
  /** Each line of an answer as the client gets it. If it throws, the connection ends. */
  filter(line: string): string;
}

const REQUEST_BYTES = 64 * 1024;
const LINE_BYTES = 64 * 1024 * 1024;
const REQUEST_MS = 10_000;
/** Longer than a client keeps an idle connection: a request must not meet the end of its connection. */
const IDLE_MS = 60_000;
const CONNECTIONS_OF_ONE_ADDRESS = 64;

/**
 * Pass allowed JSON documents on to a local HTTPS server, and its answers back line by line.
 *
 * @throws the system's error: `EADDRINUSE`, `EADDRNOTAVAIL`
 */
export async function listen(options: RelayOptions): Promise<{ close(): Promise<void> }> {
  const https = loadHttps();
  const pem = ({ ca, certificate, key }: Material) => ({ ca, cert: certificate, key });
  const agent = new https.Agent({
    keepAlive: true,
    maxFreeSockets: 16,
    secureContext: createSecureContext(pem(options.tls.upstream)),
  });
  const server = https.createServer({
    ...{ ...pem(options.tls.clients), requestCert: true, rejectUnauthorized: true },
    ...{ handshakeTimeout: REQUEST_MS, requestTimeout: REQUEST_MS, headersTimeout: REQUEST_MS },
    ...{ keepAliveTimeout: IDLE_MS, keepAlive: true, keepAliveInitialDelay: IDLE_MS },
  });
  const open = new Map<Socket, string | undefined>();
  server.on('connection', (socket: Socket) => {
    const others = [...open.values()].filter((address) => address === socket.remoteAddress);
    if (others.length >= CONNECTIONS_OF_ONE_ADDRESS) return void socket.destroy();
    open.set(socket, socket.remoteAddress);
    socket.once('close', () => open.delete(socket));
  });
  server.on('request', (request, response) => {
    relay(options, agent, request, response).catch((error: Error) => response.destroy(error));
  });
  await new Promise<void>((resolve, reject) => {
    server.on('error', reject);
    server.listen(options.port, options.address, resolve);
  });
  return {
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        for (const socket of open.keys()) socket.destroy();
        agent.destroy();
      }),
  };
}

async function relay(
  options: RelayOptions,
  agent: Agent,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = request.url ?? '';
  const body = await documentOf(request);
  if (!options.allows(request.socket.remoteAddress ?? '', path, body)) {
    response.writeHead(403, { 'content-type': 'application/json' }).end('{"error":"permission denied"}');
    return;
  }
  const headers = Object.fromEntries(
    Object.entries(request.headers).filter(([name]) => options.headers.includes(name)),
  );
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    const target = { host: '127.0.0.1', port: options.upstreamPort, method: 'POST', path, headers, agent };
    const sent = loadHttps().request(target, resolve).on('error', reject);
    response.once('close', () => response.writableFinished || sent.destroy());
    // As it was checked, whatever else its bytes could mean.
    sent.end(JSON.stringify(body));
  });
  response.writeHead(answer.statusCode ?? 502, { 'content-type': 'application/json' });
  const splitter = createSplitter(LINE_BYTES);
  const filtered = (line: string) => (line.trim() === '' ? '' : `${options.filter(line)}\n`);
  for await (const chunk of answer) {
    const text = splitter.push(chunk).map(filtered).join('');
    if (text !== '' && !response.write(text) && !response.destroyed) await drained(response);
  }
  response.end(filtered(splitter.rest()));
}

async function documentOf(request: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request) {
    size += chunk.length;
    if (size > REQUEST_BYTES) throw new Error('the request is too large');
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString('utf8'));
}

function drained(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const done = () => {
      response.off('drain', done).off('close', done);
      resolve();
    };
    response.on('drain', done).on('close', done);
  });
}
