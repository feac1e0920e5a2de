import type { IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { loadHttp } from './http-modules.ts';
import { limitRequests, RARE_CHECK } from './request-limit.ts';

export interface Page {
  readonly status: number;
  readonly type: `text/${'html' | 'plain' | 'css' | 'javascript'}; charset=utf-8` | 'application/json';
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface WebRequest {
  /** HEAD arrives as GET. */
  readonly method: 'GET' | 'POST';
  readonly query: URLSearchParams;
  /** By their names in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
  /** The address of the other end. */
  readonly from: string;
}

interface WebOptions {
  /** Accept POST, with a body of at most this size. */
  readonly postBytes?: number;
  /** Compress large answers for clients that can read them. */
  readonly gzip?: boolean;
}

interface WebListener {
  /** As bound: of use when 0 was asked for. */
  readonly port: number;
  close(): Promise<void>;
}

const REQUEST_MS = 5_000;
/** A class looks at the page at once. */
const CONNECTIONS = 256;
const GZIP_FROM = 2_048;

/** A browser may only show our pages, with their own style and script. */
const SAFE_HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; connect-src 'self'; img-src 'self' data:; " +
    "frame-ancestors 'none'; base-uri 'none'; form-action 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cache-control': 'no-store',
} as const;

/**
 * Serve pages by HTTP. Only GET and HEAD unless the options say more; a request must arrive within five seconds.
 *
 * @throws the system's error: `EADDRINUSE`, `EADDRNOTAVAIL`, `EACCES`
 */
export async function listenWeb(
  address: string,
  port: number,
  answer: (path: string, request: WebRequest) => Promise<Page>,
  { postBytes, gzip = false }: WebOptions = {},
): Promise<WebListener> {
  const http = loadHttp();
  const server = http.createServer({
    requestTimeout: REQUEST_MS,
    headersTimeout: REQUEST_MS,
    ...RARE_CHECK,
    maxHeaderSize: 8 * 1024,
  });
  server.maxConnections = CONNECTIONS;
  limitRequests(server, 'connection', REQUEST_MS, (socket) => {
    if (socket.writable) socket.write('HTTP/1.1 408 Request Timeout\r\nConnection: close\r\n\r\n');
    socket.destroy();
  });
  server.on('request', (request, response) => {
    const send = (page: Page) => {
      if (response.headersSent || response.destroyed) return;
      const { status, type, headers } = page;
      const isPacked =
        gzip &&
        page.body.length >= GZIP_FROM &&
        /\bgzip\b(?!;q=0)/.test(request.headers['accept-encoding'] ?? '');
      const body = isPacked ? packed(page) : page.body;
      response.writeHead(status, {
        ...SAFE_HEADERS,
        'content-type': type,
        'content-length': Buffer.byteLength(body),
        ...(isPacked && { 'content-encoding': 'gzip', vary: 'accept-encoding' }),
        connection: 'close',
        ...headers,
      });
      response.end(request.method === 'HEAD' ? undefined : body);
    };
    request.on('error', () => response.destroy());
    response.on('error', () => {});
    const methods = ['GET', 'HEAD', ...(postBytes === undefined ? [] : ['POST'])];
    if (!methods.includes(request.method ?? '')) {
      request.resume();
      return send(wrongMethod(methods));
    }
    const [, path = '/', query] = /^([^?]{0,200})[^?]*(.*)$/s.exec(request.url ?? '/') ?? [];
    const { headers, socket } = request;
    const method = request.method === 'POST' ? 'POST' : 'GET';
    bodyOf(request, method === 'POST' ? postBytes : undefined)
      .then((body) =>
        body === undefined
          ? plain(413, `the request exceeds ${postBytes} bytes\n`)
          : answer(path, {
              method,
              headers,
              body,
              query: new URLSearchParams(query),
              from: socket.remoteAddress ?? '',
            }),
      )
      .then(send, () => send(plain(500, 'cannot render the page\n')));
  });
  server.on('clientError', (_error, connection) => {
    if (connection.writable) connection.end('HTTP/1.1 400 Bad Request\r\nconnection: close\r\n\r\n');
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(port, address, resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

export function plain(status: number, body: string): Page {
  return { status, type: 'text/plain; charset=utf-8', body };
}

export function wrongMethod(allowed: readonly string[]): Page {
  return { ...plain(405, `expected ${allowed.join(' or ')}\n`), headers: { allow: allowed.join(', ') } };
}

/** @param limit the body is ignored without one @returns undefined when it is longer */
function bodyOf(request: IncomingMessage, limit: number | undefined): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let received = 0;
    if (limit === undefined) resolve(Buffer.alloc(0));
    request.on('data', (chunk: Buffer) => {
      received += chunk.length;
      if (received > (limit ?? 0)) resolve(undefined);
      else chunks.push(chunk);
    });
    request.on('end', () => resolve(Buffer.concat(chunks)));
  });
}

/** Many viewers get the same page. */
const PACKED = new WeakMap<Page, Buffer>();

function packed(page: Page): Buffer {
  return PACKED.getOrInsertComputed(page, () => process.getBuiltinModule('node:zlib').gzipSync(page.body));
}

/** The status of a GET; its body is not read. @throws the system's error, or an AbortError when the time is up */
export async function statusOf(url: string, timeoutMs: number): Promise<number> {
  const http = loadHttp();
  return new Promise((resolve, reject) => {
    const request = http.get(url, { agent: false, signal: AbortSignal.timeout(timeoutMs) }, (response) => {
      response.on('error', () => {});
      response.destroy();
      resolve(response.statusCode ?? 0);
    });
    request.once('error', reject);
  });
}
