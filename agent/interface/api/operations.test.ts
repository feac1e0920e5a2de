import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { AgentError } from '../../base/errors.ts';
import type { Event } from '../../cluster/events/event.ts';
import { fakeOperations } from '../../testing/fake-operations.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { ask, listen, order } from './client.ts';
import type { ApiParts, Snapshot } from './routes.ts';
import { serveApi } from './server.ts';
import { parseDuration, parseSince } from './since.ts';
import { viewOf } from './view.ts';

const ALPHA = '4'.repeat(44);
const BETA = `5${'6'.repeat(43)}`;

const member = (id: string, status: 'alive' | 'failed') => ({
  id,
  address: '192.168.1.2',
  port: 7946,
  status,
  tags: {},
  sinceMs: 0,
});

const VIEW = viewOf(
  { gossip: { running: true, members: [member(ALPHA, 'alive'), member(BETA, 'failed')] } },
  0,
  new Date(0),
);

/** Operations that record their calls; a rotation fails as in a cluster without a quorum. */
function recorded() {
  const asked: unknown[] = [];
  const operations = fakeOperations((name, request) => {
    asked.push([name, request]);
    if (name !== 'POST /v1/rotate-key') return { done: name };
    throw new AgentError({
      code: 'etcd.no-quorum',
      exit: 'notDone',
      message: 'no quorum',
      evidence: 'voters: 1 of 3',
      fix: 'start the others',
    });
  });
  return { asked, operations };
}

async function served(t: TestContext, parts: Partial<ApiParts>) {
  const { paths } = makeSandbox(t);
  const snapshot = { status: { state: 'ready', cluster: { name: 'lab' } }, info: {}, view: VIEW };
  const listener = await serveApi(paths, () => snapshot as unknown as Snapshot, parts);
  t.after(() => listener.close());
  return paths.socket;
}

test('a request reaches its operation', async (t) => {
  const { asked, operations } = recorded();
  const socket = await served(t, { operations });
  await order(socket, '/v1/tokens', { ttlSeconds: 3600, uses: 2 });
  await ask(socket, '/v1/tokens');
  await order(socket, '/v1/leave', {});
  assert.deepEqual(asked, [
    ['POST /v1/tokens', { ttlSeconds: 3600, uses: 2 }],
    ['GET /v1/tokens', undefined],
    ['POST /v1/leave', {}],
  ]);
});

test('an invalid body is refused before it changes anything', async (t) => {
  const { asked, operations } = recorded();
  const socket = await served(t, { operations });
  for (const [path, body] of [
    ['/v1/evict', {}],
    ['/v1/evict', { node: BETA, force: true }],
    ['/v1/evict', { node: 'x'.repeat(101) }],
    ['/v1/evict', [1]],
    ['/v1/evict', null],
    ['/v1/tokens', { ttlSeconds: -1, uses: 1 }],
    ['/v1/tokens', { ttlSeconds: 3600, uses: 1e9 }],
    ['/v1/tokens/revoke', { id: '../genesis' }],
    ['/v1/recover', { mode: 'pray' }],
  ] as const) {
    await assert.rejects(order(socket, path, body), { exit: 'usage' }, JSON.stringify(body));
  }
  assert.deepEqual(asked, []);
});

test('an operation error reaches the client with code, exit code, evidence and fix', async (t) => {
  const socket = await served(t, recorded());
  await assert.rejects(order(socket, '/v1/rotate-key', {}), {
    code: 'etcd.no-quorum',
    exit: 'notDone',
    evidence: 'voters: 1 of 3',
    fix: 'start the others',
  });
});

test('an agent that is not ready says so; status and members return the view', async (t) => {
  const socket = await served(t, {});
  for (const path of ['/v1/events', '/v1/metrics']) {
    await assert.rejects(ask(socket, path), { code: 'agent.not-ready', message: /this agent has no/ });
  }
  const status = await ask<Record<string, Record<string, unknown>>>(socket, '/v1/status');
  assert.equal(status.cluster?.name, 'lab');
  assert.equal(status.cluster?.confirmed, false);
  const { members } = await ask<{ members: { id: string }[] }>(socket, '/v1/members');
  assert.deepEqual(members.map(({ id }) => id).sort(), [ALPHA, BETA]);
});

test('following events returns old ones, then each new one once, until the client leaves', async (t) => {
  const event = (seq: number): Event => ({
    at: '2026-01-01T00:00:00.000Z',
    seq,
    kind: 'x',
    summary: `${seq}`,
  });
  const ended = Promise.withResolvers<void>();
  const socket = await served(t, {
    events: {
      since: async () => [event(1), event(2)],
      async *follow(signal) {
        yield event(2);
        yield event(3);
        await new Promise((resolve) => signal.addEventListener('abort', resolve));
        ended.resolve();
      },
    },
  });
  const stop = new AbortController();
  const seen: number[] = [];
  for await (const { seq } of listen<Event>(socket, '/v1/events?follow=1', stop.signal)) {
    seen.push(seq);
    if (seq === 3) stop.abort();
  }
  assert.deepEqual(seen, [1, 2, 3]);
  await ended.promise;
  await assert.rejects(ask(socket, '/v1/events?since=yesterday'), { code: 'usage', message: /ISO 8601/ });
});

test('durations and start times are read in the forms that people use', () => {
  assert.equal(parseDuration('24h'), 86_400);
  for (const text of ['', '1', 'h', '-1h', '1y', '1e3s', ' 1h']) assert.equal(parseDuration(text), undefined);
  const now = new Date('2026-01-02T00:00:00Z');
  assert.deepEqual(parseSince('1d', now), { time: new Date('2026-01-01T00:00:00Z') });
  assert.deepEqual(parseSince('seq:7', now), { seq: 7 });
  assert.deepEqual(parseSince('', now), {});
  assert.equal(parseSince('soon', now), undefined);
});
