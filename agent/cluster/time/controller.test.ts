import assert from 'node:assert/strict';
import { readFileSync, statSync, utimesSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import type { Resources } from '../engine/resources.ts';
import { createTime } from './controller.ts';

const MEMBER = {
  mesh: { address: '10.42.0.2', peers: [{}] },
  consensus: { endpoints: ['https://10.42.0.1:7374', 'https://10.42.0.2:7374'] },
  clockAgrees: true,
};

function nodeIn(t: TestContext, { hasLayer = true, hasChrony = true } = {}) {
  const { paths, put } = makeSandbox(t);
  if (hasLayer) put('run/time/sources.conf', '');
  const own = {
    networkState: put('netif', ''),
    osRelease: put('os-release', 'ID=debian\n'),
    clockEpoch: put('clock-epoch', ''),
  };
  const node = { restarts: 0, halted: false, refusal: undefined as string | undefined };
  const controller = createTime({
    paths: { ...paths, ...own },
    isHalted: () => node.halted,
    chrony: {
      version: async () => (hasChrony ? 'version 4.6.1' : undefined),
      async restart() {
        node.restarts += 1;
        return node.refusal;
      },
    },
  });
  const facts = { identity: {}, settings: { settings: DEFAULT_SETTINGS } };
  const pass = (more: Partial<Record<keyof Resources, unknown>> = {}) =>
    controller.reconcile(
      { get: (name) => ({ facts, ...more })[name] as never, nudge: () => {} },
      new AbortController().signal,
    );
  const sources = () => readFileSync(path.join(paths.run, 'time/sources.conf'), 'utf8');
  return { node, pass, put, sources, epoch: own.clockEpoch };
}

test('a system without the layer, or without chronyd, is left alone', async (t) => {
  for (const lack of [{ hasLayer: false }, { hasChrony: false }]) {
    const { node, pass } = nodeIn(t, lack);
    assert.deepEqual(await pass(MEMBER), {});
    assert.equal(node.restarts, 0);
  }
});

test('chrony starts once on a node that is alone, and again for a new lease', async (t) => {
  const { node, pass, put, sources } = nodeIn(t);
  await pass();
  await pass({ ...MEMBER, mesh: { ...MEMBER.mesh, peers: [] } });
  assert.equal(node.restarts, 1);
  put('netif', 'NTP=192.0.2.1\n');
  await pass();
  assert.match(sources(), /^server 192\.0\.2\.1 /m);
  assert.equal(node.restarts, 2);
});

test('the voters stay sources while none answers, and go when the node leaves', async (t) => {
  const { node, pass, sources } = nodeIn(t);
  await pass(MEMBER);
  await pass({ ...MEMBER, consensus: { endpoints: [] } });
  assert.match(sources(), /^server 10\.42\.0\.1 .*^local /ms);
  node.halted = true;
  await pass(MEMBER);
  assert.doesNotMatch(sources(), /10\.42\./);
});

test('a chrony that does not start is reported and retried', async (t) => {
  const { node, pass } = nodeIn(t);
  node.refusal = 'Unit chrony.service is masked.';
  const [found] = (await pass()).conditions ?? [];
  assert.deepEqual([found?.code, found?.evidence], ['clock.no-chrony', node.refusal]);
  node.refusal = undefined;
  assert.deepEqual((await pass()).conditions, []);
  assert.equal(node.restarts, 2);
});

test('the earliest time of the next boot follows the clock', async (t) => {
  const { pass, epoch } = nodeIn(t);
  utimesSync(epoch, 1, 1);
  await pass();
  assert.ok(Date.now() - statSync(epoch).mtimeMs < 60_000);
});
