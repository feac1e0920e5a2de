import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import { DEFAULT_SETTINGS } from '../../base/config/settings.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { IDS } from '../../testing/snapshot.ts';
import { ACCESS, createAccess, forHost, HUB_ACCESS, kubeconfigText, USER_ACCESS } from './access.ts';
import { placesIn } from './membership.ts';
import { apiAnswers } from './server.ts';

const CA = '-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n';

test('a kubeconfig for another machine changes only the address, and expects the mesh name', () => {
  const text = kubeconfigText('https://10.42.255.3:6443', { ca: CA, token: 'a.b-c' });
  const [here, there] = [parse(text), parse(forHost(text, 'localhost:7000'))];
  assert.equal(here.clusters[0].cluster.server, 'https://10.42.255.3:6443');
  assert.equal(Buffer.from(here.clusters[0].cluster['certificate-authority-data'], 'base64').toString(), CA);
  assert.equal(here.users[0].user.token, 'a.b-c');
  const { cluster } = here.clusters[0];
  const moved = { ...cluster, server: 'https://localhost:7000', 'tls-server-name': 'k3s' };
  assert.deepEqual(there, { ...here, clusters: [{ name: 'default', cluster: moved }] });
});

test('a node that is no server gets a token, and a new one before it ends', async (t) => {
  const { paths } = makeSandbox(t);
  const places = placesIn(paths);
  mkdirSync(path.dirname(places.kubeconfig), { recursive: true });
  const servers = { [IDS[0]]: '0'.repeat(16), [IDS[1]]: '1'.repeat(16) };
  const value = JSON.stringify({ cluster: '2'.repeat(16), servers, begun: true });
  const tokens = ['t1', 't2', 't3'];
  const context = {
    settings: DEFAULT_SETTINGS,
    view: { get: () => ({ kept: { 'k3s-server': { value, revision: '1' } } }) },
    // The first server is starting.
    ask: async (_kind: string, [id]: string[]) => [id === IDS[0] ? {} : { ca: CA, token: tokens.shift() }],
  } as unknown as NodeContext;
  let nowMs = 0;
  const keep = createAccess(() => nowMs);
  const tokenAt = async (minutes: number) => {
    nowMs = minutes * 60_000;
    await keep(context, places);
    return parse(readFileSync(places.kubeconfig, 'utf8')).users[0].user.token;
  };
  assert.deepEqual([await tokenAt(0), await tokenAt(29), await tokenAt(31)], ['t1', 't1', 't2']);
  assert.equal(statSync(places.kubeconfig).mode & 0o777, 0o640);
  rmSync(places.kubeconfig);
  assert.equal(await tokenAt(32), 't3');
});

test('in a closed cluster only core nodes get tokens, and a worker removes the one it had', async (t) => {
  const answers = apiAnswers(
    () => ({ grant: async () => ({ token: 't' }) }),
    () => IDS[0],
  );
  const view = { get: (name) => ({ core: [IDS[0], IDS[1]], consensus: { isRelayed: true } })[name] };
  for (const kind of [ACCESS, HUB_ACCESS, USER_ACCESS]) {
    const said = [undefined, IDS[1], IDS[2]].map((id) =>
      answers[kind](id, { name: 'ada', id: 20000 }, {}, view),
    );
    assert.deepEqual(await Promise.all(said), [{ token: 't' }, { token: 't' }, {}]);
  }
  const kubeconfig = path.join(makeSandbox(t).folder, 'k3s.yaml');
  writeFileSync(kubeconfig, 'token: t');
  await createAccess()({ view }, { kubeconfig });
  assert.equal(existsSync(kubeconfig), false);
});
