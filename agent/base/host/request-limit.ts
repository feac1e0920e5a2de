import type { IncomingMessage, Server } from 'node:http';
import type { Duplex } from 'node:stream';

/** Node's own check of the same limit wakes the process at this interval, also without a connection. */
export const RARE_CHECK = { connectionsCheckingInterval: 300_000 } as const;

/**
 * The first request of each connection must be complete within the time; the servers close it after one answer.
 *
 * @param opened the event of a connection that is ready for HTTP
 * @returns ends the limit of a connection that has switched to another protocol
 */
export function limitRequests(
  server: Server,
  opened: 'connection' | 'secureConnection',
  ms: number,
  late: (socket: Duplex) => void,
): (socket: Duplex) => void {
  const open = new WeakMap<Duplex, { readonly limit: NodeJS.Timeout; request?: IncomingMessage }>();
  const lift = (socket: Duplex) => clearTimeout(open.get(socket)?.limit);
  server.on(opened, (socket: Duplex) => {
    const limit = setTimeout(() => open.get(socket)?.request?.complete || late(socket), ms).unref();
    open.set(socket, { limit });
    socket.once('close', () => lift(socket));
  });
  server.on('request', (request) => {
    const connection = open.get(request.socket);
    if (connection !== undefined) connection.request = request;
  });
  return lift;
}
