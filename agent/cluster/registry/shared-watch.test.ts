import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyValue } from '../etcd/types.ts';
import { createSharedWatch } from './shared-watch.ts';

const kv = (key: string) => ({ key, value: '' }) as KeyValue;
const put = (key: string, revision: string) =>
  ({ kind: 'events', events: [{ type: 'put', kv: kv(key) }], revision }) as const;
const copyOf = (...keys: string[]) => new Map(keys.map((key) => [key, kv(key)]));

test('a late watcher begins with the present keys below its prefix, and then gets only their news', async () => {
  const shared = createSharedWatch();
  shared.tell(put('roles/a', '3'), copyOf('nodes/1', 'roles/a'));
  const stop = new AbortController();
  const news = shared.watch('roles/', { prefix: true }, stop.signal)[Symbol.asyncIterator]();
  assert.deepEqual((await news.next()).value, { kind: 'reset', kvs: [kv('roles/a')], revision: '3' });
  shared.tell(put('nodes/2', '4'), copyOf());
  shared.tell(put('roles/b', '5'), copyOf());
  shared.tell({ kind: 'reset', kvs: [kv('nodes/1')], revision: '1' }, copyOf('nodes/1'));
  assert.deepEqual((await news.next()).value, put('roles/b', '5'));
  assert.deepEqual((await news.next()).value, { kind: 'reset', kvs: [], revision: '1' });
  const waiting = news.next();
  stop.abort();
  assert.equal((await waiting).done, true);
});

test('an early watcher hears nothing before etcd has answered: an empty reset would call every role free', async () => {
  const shared = createSharedWatch();
  const news = shared.watch('roles/', { prefix: true }, new AbortController().signal)[Symbol.asyncIterator]();
  const first = news.next();
  const reset = { kind: 'reset', kvs: [kv('roles/a')], revision: '7' } as const;
  shared.tell(reset, copyOf('roles/a'));
  assert.deepEqual((await first).value, reset);
});
