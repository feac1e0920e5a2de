/** Counts what the nodes of this process ask of etcd: they use HTTP for nothing else. */
import { subscribe } from 'node:diagnostics_channel';
import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';

interface Traffic {
  /** By path of etcd's gateway. */
  readonly requests: Readonly<Record<string, number>>;
  /** Received, after decryption. */
  readonly bytes: number;
}

export function countTraffic(): () => Traffic {
  const requests: Record<string, number> = {};
  const open = new Set<Socket>();
  let closedBytes = 0;
  subscribe('http.client.response.finish', (message) => {
    const { path, socket } = (message as { request: ClientRequest }).request;
    requests[path] = (requests[path] ?? 0) + 1;
    if (socket === null || open.has(socket)) return;
    open.add(socket);
    socket.once('close', () => {
      closedBytes += socket.bytesRead;
      open.delete(socket);
    });
  });
  return () => ({ requests, bytes: [...open].reduce((sum, { bytesRead }) => sum + bytesRead, closedBytes) });
}
