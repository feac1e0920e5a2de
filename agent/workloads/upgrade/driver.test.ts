import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clock } from '../../base/host.ts';
import { createLog } from '../../base/log.ts';
import { runControllers } from '../../cluster/engine/controller.ts';
import { createStore } from '../../cluster/engine/store.ts';
import { started } from './changes.ts';
import { createDriver } from './driver.ts';

const LEADER = 'L'.repeat(43);

test('the driver of 100 nodes looks twice a second, however many of them have news', async () => {
  const upgrade = started(undefined, {
    ...{ cluster: 'c', run: 'r', bundle: '0'.repeat(64), build: 'b', epoch: 1, back: false },
    ...{ source: LEADER, batch: 10, trialSeconds: 600, skipped: [] },
  });
  const store = createStore();
  store.set('ownCard', { body: Buffer.from(JSON.stringify({ id: LEADER })).toString('base64') });
  store.set('consensus', { genesis: { uuid: 'c' }, leader: LEADER, voters: [LEADER] });
  store.set('registry', { nodes: [], kept: { upgrade: { value: JSON.stringify(upgrade), revision: '1' } } });
  const ids = [LEADER, ...Array.from({ length: 99 }, (_, index) => `node${index}`)];
  const log = createLog({ write: assert.fail });
  const looks = [];
  const driver = createDriver(
    { get: store.get, log, members: () => ids.map((id) => ({ id, name: id, status: 'alive' })) },
    async (id) => {
      if (id === LEADER) looks.push(clock.monotonicMs());
      return { run: 'r', step: 'staging' };
    },
  );
  const stop = new AbortController();
  const engine = runControllers({
    controllers: [driver],
    store,
    log,
    stop: stop.signal,
    halted: () => false,
  });
  for (let news = 0; looks.length < 3 && news < 1_000; news += 1) {
    driver.wake(ids[news % ids.length]);
    await clock.pause(5);
  }
  const [first, second, third] = looks;
  stop.abort();
  await engine.done;
  assert.ok(second - first > 450 && third - second > 450, `looks at ${looks}`);
});
