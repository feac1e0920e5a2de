// needs: cpu 0.2, deadlines
import assert from 'node:assert/strict';
import * as http from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { createEtcdClient } from './client.ts';
import type { WatchNews } from './types.ts';

/**
 * A member whose first watch never brings anything, though its store has a newer change: as after a connection
 * that was lost on the way, or a bug of the gateway.
 */
test('a silent watch is restarted when there are changes', { timeout: 300_000 }, async (t) => {
  const key = Buffer.from('k').toString('base64');
  const header = { cluster_id: '1', member_id: '1', revision: '5' };
  const kv = { key, value: Buffer.from('new').toString('base64'), mod_revision: '7', create_revision: '7' };
  let watches = 0;
  const server = http.createServer((request, response) => {
    let body = '';
    request.on('data', (chunk: Buffer) => {
      body += chunk.toString();
    });
    request.on('end', () => {
      if (request.url === '/v3/kv/range') {
        const newest = body.includes('DESCEND') ? [kv] : [];
        response.end(JSON.stringify({ header, kvs: newest }));
        return;
      }
      watches += 1;
      response.write(`${JSON.stringify({ result: { header, created: true } })}\n`);
      if (watches > 1) response.write(`${JSON.stringify({ result: { header, events: [{ kv }] } })}\n`);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createEtcdClient({ endpoints: () => [endpoint], tls: () => undefined });
  t.after(() => client.close());
  const stop = new AbortController();
  const news: WatchNews[] = [];
  for await (const one of client.watch('k', {}, stop.signal)) {
    news.push(one);
    if (one.kind === 'events') stop.abort();
  }
  assert.deepEqual(
    news.map(({ kind, revision }) => [kind, revision]),
    [
      ['reset', '5'],
      ['events', '7'],
    ],
  );
  assert.equal(watches, 2);
});

test('a watch that is stopped during its first read opens no stream', async (t) => {
  const header = { cluster_id: '1', member_id: '1', revision: '5' };
  const stop = new AbortController();
  const asked: (string | undefined)[] = [];
  const server = http.createServer((request, response) => {
    asked.push(request.url);
    stop.abort();
    response.end(JSON.stringify({ header }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = createEtcdClient({ endpoints: () => [endpoint], tls: () => undefined });
  t.after(() => client.close());
  await Array.fromAsync(client.watch('k', {}, stop.signal));
  assert.deepEqual(asked, ['/v3/kv/range']);
});

test('a watch leaves a member that failed another client, before it would ask itself', async (t) => {
  const header = { cluster_id: '1', member_id: '1', revision: '5' };
  const stop = new AbortController();
  const opened = Promise.withResolvers();
  const asked = [];
  const member = async (name) => {
    const server = http.createServer((request, response) => {
      asked.push(`${name} ${request.url}`);
      if (request.url === '/v3/watch') {
        response.write(`${JSON.stringify({ result: { header, created: true } })}\n`);
        if (name === 'dead') opened.resolve();
        else stop.abort();
      } else if (name === 'alive') response.end(JSON.stringify({ header }));
    });
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());
    return `http://127.0.0.1:${server.address().port}`;
  };
  const endpoints = [await member('dead'), await member('alive')];
  const options = { endpoints: () => endpoints, tls: () => undefined, suspects: new Set(), timeoutMs: 2_000 };
  const [watcher, caller] = [createEtcdClient(options), createEtcdClient(options)];
  for (const client of [watcher, caller]) t.after(() => client.close());
  const watching = Array.fromAsync(watcher.watch('k', { fromRevision: '5' }, stop.signal));
  await opened.promise;
  await caller.range('k');
  await watching;
  assert.deepEqual(
    asked.filter((call) => call.startsWith('dead')),
    ['dead /v3/watch', 'dead /v3/kv/range'],
  );
});

for (const [name, revision, expected] of [
  ['a watch goes on without a reset at a member that lags', '8', ['events']],
  ['a watch starts with a reset at a store that was restored', '6', ['reset']],
]) {
  test(name, async (t) => {
    const at = (revision) => ({ cluster_id: '1', member_id: '1', revision });
    const kv = { key: 'aw==', value: 'dg==', mod_revision: '9', create_revision: '9' };
    const server = http.createServer((request, response) => {
      if (request.url === '/v3/kv/range') return void response.end(JSON.stringify({ header: at(revision) }));
      response.write(`${JSON.stringify({ result: { header: at('6'), created: true } })}\n`);
      response.write(`${JSON.stringify({ result: { header: at('9'), events: [{ kv }] } })}\n`);
    });
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close().closeAllConnections());
    const endpoint = `http://127.0.0.1:${server.address().port}`;
    const client = createEtcdClient({ endpoints: () => [endpoint], tls: () => undefined });
    t.after(() => client.close());
    const stop = new AbortController();
    const kinds = [];
    for await (const { kind } of client.watch('k', { fromRevision: '9' }, stop.signal)) {
      kinds.push(kind);
      stop.abort();
    }
    assert.deepEqual(kinds, expected);
  });
}
