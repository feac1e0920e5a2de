import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import type { Log } from '../../base/log.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { View } from '../engine/controller.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { createRegistry } from './controller.ts';

test('a node that joins another cluster reads its registry, and drops the former one', async (t) => {
  let uuid = 'first';
  const client = {
    async *watch(_key: string, _options: object, signal: AbortSignal) {
      yield { kind: 'reset', revision: '9', kvs: [{ key: KEYS.kept(uuid), value: '{}', modRevision: '9' }] };
      if (!signal.aborted) await once(signal, 'abort');
    },
  } as unknown as EtcdClient;
  const registry = createRegistry({ client, log: {} as Log });
  t.after(() => registry.close?.());
  let news = Promise.withResolvers<void>();
  const consensus = () => ({ genesis: { uuid }, endpoints: ['x'], voters: [], learners: [] });
  const get = (name: string) => (name === 'consensus' ? consensus() : undefined);
  const kept = async () => {
    const outcome = await registry.reconcile({ get, nudge: () => news.resolve() } as View, t.signal);
    return Object.keys(outcome?.outputs?.registry?.kept ?? {});
  };
  for (const next of ['first', 'other']) {
    [uuid, news] = [next, Promise.withResolvers()];
    assert.deepEqual(await kept(), []);
    await news.promise;
    assert.deepEqual(await kept(), [next]);
  }
});
