import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { DEFAULT_SETTINGS, settingsSchema } from '../../base/config/settings.ts';
import type { SignedCard } from '../../base/records/signed-card.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { createGateway, expiry } from './workload.ts';

const unused = () => assert.fail('the gateway needs none of it');

/** Of a node on the LAN of this machine alone. */
function contextOf(t: TestContext, expose: object, resources: object = {}): NodeContext {
  const { paths } = makeSandbox(t);
  const card = { name: 'alpha', addresses: ['127.0.0.1', 'fd00::1'] };
  const ownCard: SignedCard = {
    body: Buffer.from(JSON.stringify(card)).toString('base64'),
    ...{ signature: '', mac: '' },
  };
  const known = new Map<string, unknown>(
    Object.entries({ ownCard, clusterKey: { current: Buffer.alloc(32, 7) }, ...resources }),
  );
  return {
    lastLines: async () => [],
    isDraining: () => false,
    ...{ me: 'me', address: '10.42.0.1', selfArgv: ['/bin/node-agent'], paths },
    settings: settingsSchema.parse({ expose }),
    view: { get: ((name: string) => known.get(name)) as NodeContext['view']['get'] },
    clusterKey: () => Buffer.alloc(32, 7),
    ...{ ask: unused, keep: unused, signal: unused },
  };
}

test('nothing listens on the LAN unless the settings expose it', async (t) => {
  const wanted = await createGateway().units(contextOf(t, {}));
  assert.ok('isElsewhere' in wanted);
  const lan = (settings: typeof DEFAULT_SETTINGS) =>
    createGateway()
      .ports?.(settings)
      .map(({ port }) => port);
  assert.deepEqual(lan(DEFAULT_SETTINGS), []);
  assert.deepEqual(lan(settingsSchema.parse({ expose: { page: 443 } })), [443]);
});

test('HAProxy runs with one configuration, also under the next agent', async (t) => {
  const context = contextOf(t, { page: 8443, 'k3s-api': 6443 });
  const gateway = createGateway();
  const first = await gateway.units(context);
  assert.ok(Array.isArray(first) && first.length === 1, JSON.stringify(first));
  assert.deepEqual(await gateway.units(context), first);
  assert.deepEqual(await createGateway().units(context), first);
  const config = readFileSync(`${context.paths.run}/gateway/haproxy.cfg`, 'utf8');
  assert.match(config, /bind 127\.0\.0\.1:8443 transparent ssl/);
  assert.doesNotMatch(config, /fd00/);
});

test('a node that is about to serve Kubernetes frees the port of its API first', async (t) => {
  const expose = { 'k3s-api': 6443 };
  const stopping = { workloads: [{ name: 'k3s-server', state: 'running' }] };
  assert.ok('isElsewhere' in (await createGateway().units(contextOf(t, expose, stopping))));
  const gone = { workloads: [{ name: 'k3s-server', state: 'unwanted' }] };
  assert.ok(Array.isArray(await createGateway().units(contextOf(t, expose, gone))));
});

test('a damaged certificate of an operator is refused before HAProxy is stopped for it', async (t) => {
  const certificate = `${makeSandbox(t).folder}/lan.pem`;
  const context = contextOf(t, { page: 8443, certificate });
  const refused = async () => JSON.stringify(await createGateway().units(context));
  assert.match(await refused(), /file not found/);
  writeFileSync(certificate, 'half a file');
  assert.match(await refused(), /it contains no PEM certificate/);
});

test('an operator hears of an expiring certificate two weeks before', () => {
  const until = new Date('2027-01-31T00:00:00Z');
  const at = (date: string) => expiry('/lan.pem', until, new Date(date)).map(({ summary }) => summary);
  assert.deepEqual(at('2027-01-10T00:00:00Z'), []);
  assert.deepEqual(at('2027-01-20T00:00:00Z'), ['the certificate /lan.pem expires on 2027-01-31']);
  assert.deepEqual(at('2027-02-01T00:00:00Z'), ['the certificate /lan.pem expired on 2027-01-31']);
});
