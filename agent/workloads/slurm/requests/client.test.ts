import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { IDS, sampleCard, sampleSnapshot } from '../../../testing/snapshot.ts';
import { CONTROLLER } from '../node.ts';
import { createControllerClient } from './client.ts';

test('an agent that has a quorum asks the controller once it has read the registry', async () => {
  const { registry, ...started } = sampleSnapshot();
  const card = JSON.parse(Buffer.from(sampleCard(1).body, 'base64').toString('utf8'));
  const world = { ...started, cards: [{ card }], registry: undefined };
  const call = async () => ({ peer: { id: IDS[1] }, answer: { changed: 3 } });
  const ask = createControllerClient({ channel: { handle() {}, call }, get: (name) => world[name] });

  const changed = ask({ act: 'hold-jobs', user: 10_000 });
  await setImmediate();
  world.registry = { ...registry, holders: [{ role: CONTROLLER, id: IDS[1] }] };
  assert.deepEqual(await changed, { changed: 3 });
});
