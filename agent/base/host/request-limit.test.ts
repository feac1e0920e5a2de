import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { limitRequests } from './request-limit.ts';

test('an incomplete request ends at the limit, and a slow answer does not', async (t) => {
  const server = createServer((_request, response) => void setTimeout(() => response.end('slow'), 600));
  limitRequests(server, 'connection', 300, (socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const answerTo = (sent: string) => {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    socket.write(sent);
    return text(socket);
  };
  const head = 'POST / HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 2\r\n';
  const answers = await Promise.all(['', head, `${head}\r\n1`, `${head}\r\n12`].map(answerTo));
  assert.deepEqual(
    answers.map((it) => it.slice(-4)),
    ['', '', '', 'slow'],
  );
});
