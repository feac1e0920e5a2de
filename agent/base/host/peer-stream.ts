import type { Duplex } from 'node:stream';

/**
 * Many requests and answers on one connection, one at a time, each with its length before it (32 bits). It begins as
 * HTTP, which is then left by `Upgrade` (RFC 9110, section 7.8): so it needs no port of its own.
 */
export const PROTOCOL = 'clusteros-stream';
export const SWITCHED = `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${PROTOCOL}\r\n\r\n`;

export interface Answerer {
  /** A larger message ends the connection. */
  readonly mostBytes: number;
  /** The connection ends when it throws. */
  answer(message: Buffer): Promise<Buffer>;
  /** Once, however the connection ended. */
  closed?(): void;
}

export interface PeerStream {
  /** @throws an Error with `code`; the connection is then of no more use, since a late answer would be taken for another's */
  ask(message: Buffer, timeoutMs: number): Promise<Buffer>;
  close(): void;
}

/** Without a request for this long a connection is given up. */
const IDLE_MS = 120_000;

/**
 * Answer what comes.
 *
 * @param first answers the first message, and says by `keep` who answers the others; without it there are none
 */
export function answerStream(
  socket: Duplex,
  head: Buffer,
  firstBytes: number,
  timeoutMs: number,
  first: (message: Buffer, keep: (answerer: Answerer) => void) => Promise<Buffer>,
): void {
  let answerer: Answerer | undefined;
  let idle = setTimeout(() => socket.destroy(), timeoutMs);
  const read = createReader(() => answerer?.mostBytes ?? firstBytes);
  let queue = Promise.resolve();
  const answer = async (message: Buffer) => {
    clearTimeout(idle);
    try {
      const isFirst = answerer === undefined;
      const text = await (answerer?.answer(message) ??
        first(message, (next) => {
          answerer = next;
        }));
      send(socket, text);
      if (isFirst && answerer === undefined) socket.end();
      idle = setTimeout(() => socket.destroy(), IDLE_MS);
      if (socket.destroyed) clearTimeout(idle);
    } catch (error) {
      socket.destroy(error as Error);
    }
  };
  const take = (chunk: Buffer) => {
    const messages = read(chunk);
    if (messages === undefined) return void socket.destroy();
    for (const message of messages) queue = queue.then(() => answer(message));
  };
  socket.on('error', () => {});
  socket.once('close', () => {
    clearTimeout(idle);
    answerer?.closed?.();
  });
  socket.on('data', take);
  if (head.length > 0) take(head);
}

export function askStream(socket: Duplex, head: Buffer, mostBytes: number): PeerStream {
  const read = createReader(() => mostBytes);
  let waiting: { resolve: (message: Buffer) => void; reject: (error: Error) => void } | undefined;
  const fail = (error: Error) => {
    waiting?.reject(error);
    waiting = undefined;
    socket.destroy();
  };
  const take = (chunk: Buffer) => {
    const messages = read(chunk);
    if (messages === undefined) return fail(coded('TOO_LARGE', 'the answer is too large'));
    for (const message of messages) {
      waiting?.resolve(message);
      waiting = undefined;
    }
  };
  socket.on('error', fail);
  socket.once('close', () => fail(coded('ECONNRESET', 'the connection was closed')));
  socket.on('data', take);
  if (head.length > 0) take(head);
  return {
    ask(message, timeoutMs) {
      if (waiting !== undefined) throw new Error('one question at a time');
      if (socket.destroyed) return Promise.reject(coded('ECONNRESET', 'the connection was closed'));
      return new Promise<Buffer>((resolve, reject) => {
        const late = () => fail(coded('ETIMEDOUT', `no answer in ${timeoutMs / 1000} s`));
        const timer = setTimeout(late, timeoutMs);
        const end =
          <T>(call: (value: T) => void) =>
          (value: T) => {
            clearTimeout(timer);
            call(value);
          };
        waiting = { resolve: end(resolve), reject: end(reject) };
        send(socket, message);
      });
    },
    close: () => socket.destroy(),
  };
}

function send(socket: Duplex, message: Buffer): void {
  const length = Buffer.alloc(4);
  length.writeUInt32LE(message.length);
  socket.cork();
  socket.write(length);
  socket.write(message);
  socket.uncork();
}

/** @returns the messages that a chunk completes, or undefined when one is too large */
function createReader(mostBytes: () => number): (chunk: Buffer) => Buffer[] | undefined {
  let chunks: Buffer[] = [];
  let held = 0;
  return (chunk) => {
    chunks.push(chunk);
    held += chunk.length;
    const messages: Buffer[] = [];
    while (held >= 4) {
      if ((chunks[0]?.length ?? 0) < 4) chunks = [Buffer.concat(chunks)];
      const length = chunks[0]?.readUInt32LE(0) ?? 0;
      if (length > mostBytes()) return undefined;
      if (held < 4 + length) break;
      const all = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
      messages.push(all.subarray(4, 4 + length));
      held -= 4 + length;
      chunks = held === 0 ? [] : [all.subarray(4 + length)];
    }
    return messages;
  };
}

function coded(code: string, message: string): NodeJS.ErrnoException {
  return Object.assign(new Error(message), { code });
}
