import type { DatagramSocket } from '../../base/host/datagram.ts';
import { datagram } from '../../base/host.ts';

/** One socket for the UDP broadcasts of all links. */
interface Broadcaster {
  /** Open it, or open it again when it was lost or the port is another one. Never throws. */
  listen(port: number): Promise<void>;
  /** @param to the broadcast address of a network @returns why nothing could be sent */
  send(bytes: Buffer, to: string): Promise<string | undefined>;
  close(): void;
}

export const RETRY_MS = 5_000;

export function createBroadcaster(
  now: () => number,
  onMessage: (bytes: Buffer, from: string) => void,
): Broadcaster {
  let socket: DatagramSocket | undefined;
  let port = 0;
  let fault: string | undefined;
  let retryMs = Number.NEGATIVE_INFINITY;
  let closed = false;
  return {
    async listen(wanted) {
      if (port === wanted && (socket !== undefined || now() < retryMs)) return;
      socket?.close();
      socket = undefined;
      port = wanted;
      retryMs = now() + RETRY_MS;
      try {
        const onError = (errno: string) => {
          socket = undefined;
          fault = errno;
        };
        socket = await datagram.openBroadcast({ port, onMessage, onError });
        fault = undefined;
        if (closed) socket.close();
      } catch (error) {
        const errno = errnoOf(error);
        fault = errno === 'EADDRINUSE' ? `port ${port}/udp is in use by another program` : errno;
      }
    },
    async send(bytes, to) {
      if (fault !== undefined) return fault;
      return socket === undefined ? 'it is not open yet' : socket.send(bytes, to, port);
    },
    close() {
      closed = true;
      socket?.close();
      socket = undefined;
    },
  };
}

export function errnoOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : String(error);
}
