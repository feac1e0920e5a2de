import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as https from 'node:https';
import { test } from 'node:test';
import { authorityFrom } from '../../cluster/consensus/certificates/authority.ts';
import { freePort, materialOf } from '../../cluster/etcd/testing/rig.ts';
import { openOrigin } from './https-json.ts';
import { listen } from './https-relay.ts';

const [clients, upstream] = [1, 2].map((byte) => materialOf(authorityFrom(Buffer.alloc(32, byte)), 'node'));
const LIMITS = { timeoutMs: 60_000, maxBytes: 1_000 };

async function relayTo(t, answer) {
  const tls = { ca: upstream.ca, cert: upstream.certificate, key: upstream.key, requestCert: true };
  const server = https.createServer(tls, answer).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const port = await freePort();
  const relay = await listen({
    ...{ address: '127.0.0.1', port, upstreamPort: server.address().port, tls: { clients, upstream } },
    headers: ['passed'],
    allows: (address, path) => address === '127.0.0.1' && path === '/open',
    filter: (line) => line.replace('secret', '-'),
  });
  t.after(relay.close);
  t.after(() => server.close().closeAllConnections());
  return (tls = clients) => {
    const origin = openOrigin(`https://127.0.0.1:${port}`, { tls, connectMs: LIMITS.timeoutMs });
    t.after(origin.destroy);
    return origin;
  };
}

test('only allowed requests of known clients pass, and their answers are filtered', async (t) => {
  const seen = [];
  const connect = await relayTo(t, ({ url, headers }, response) => {
    seen.push([url, headers.passed, headers.other]);
    response.writeHead(409).end('a secret');
  });
  const passed = await connect().post('/open', {}, { ...LIMITS, headers: { passed: 'yes', other: 'no' } });
  assert.deepEqual([passed.status, passed.text], [409, 'a -\n']);
  assert.equal((await connect().post('/closed', {}, LIMITS)).status, 403);
  await assert.rejects(connect().post('/open', 'x'.repeat(70_000), LIMITS), { name: 'HttpsFailure' });
  await assert.rejects(connect({ ...upstream, ca: clients.ca }).post('/open', {}, LIMITS), {
    name: 'HttpsFailure',
  });
  assert.deepEqual(seen, [['/open', 'yes', undefined]]);
});

test('a stream is filtered across its pieces, and ends upstream when its client leaves', async (t) => {
  const stream = Promise.withResolvers();
  const connect = await relayTo(t, (_request, response) => {
    response.write('first\na sec');
    stream.resolve(response);
  });
  const options = { openMs: LIMITS.timeoutMs, maxLineBytes: 100, signal: t.signal };
  const lines = connect().lines('/open', {}, options);
  assert.equal((await lines.next()).value, 'first');
  const response = await stream.promise;
  response.write('ret\n');
  assert.equal((await lines.next()).value, 'a -');
  await Promise.all([once(response, 'close'), lines.return()]);
});
