import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { readDocument } from '../../base/config/document.ts';
import { resolveSettings } from '../../base/config/resolve.ts';
import type { Settings } from '../../base/config/settings.ts';
import { clock } from '../../base/host.ts';
import { PREFIX } from '../../base/records/keys.ts';
import { createMemoryEtcd } from '../../testing/memory-etcd.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { SSH_KEY } from '../../testing/ssh-key.ts';
import { registryOf } from '../registry/reduce.ts';
import { createAccountEditor } from './changes.ts';
import { createFirstAccounts } from './first-accounts.ts';
import { viewOf } from './view.ts';

function settingsOf(text: string): Settings {
  const { settings, problems } = resolveSettings([readDocument('node.yaml', text)]);
  assert.ok(settings, JSON.stringify(problems));
  return settings;
}

function station(t: TestContext) {
  const etcd = createMemoryEtcd();
  const systemAccounts = [
    makeSandbox(t).put('etc/passwd', 'root:x:0:0::/root:/bin/bash\nada:x:1000:1000::/:\n'),
  ];
  const registry = async () => registryOf((await etcd.range(PREFIX, { prefix: true })).kvs).registry;
  /** Each node knows the registry as it was a moment ago. */
  const node = (settings: Settings, place = 'voter', others = 0) => {
    const log = { info: () => {} } as never;
    const { reconcile } = createFirstAccounts({ etcd, systemAccounts, log });
    return async (known = registry()) => {
      const parts = {
        facts: { settings: { settings } },
        consensus: { quorum: true, place },
        cards: Array(others),
        registry: await known,
      };
      const view = { get: (name: keyof typeof parts) => parts[name], nudge: () => {} };
      return reconcile(view as never, AbortSignal.timeout(30_000));
    };
  };
  const change = createAccountEditor({
    ...{ etcd, systemAccounts },
    isShared: () => false,
    loginPage: () => 'https://lab.local/hub/login',
    shells: async () => [],
    confirmations: { loggedOut: async () => [], written: async () => [], outdated: async () => [] },
    changeJobsOf: async () => 0,
  });
  const users = async () => viewOf((await registry()).accounts ?? { users: [], groups: [] }, false).users;
  return { node, change, users, registry };
}

const YAML = `users:
  - { name: anna, ssh_authorized_keys: ['${SSH_KEY}'], admin: true, groups: [students] }
  - { name: ben, groups: [students] }
`;

test('several nodes create the accounts of their settings once', async (t) => {
  const { node, users, registry } = station(t);
  const before = registry();
  const nodes = [1, 2, 3].map(() => node(settingsOf(YAML)));
  await Promise.all(nodes.map((pass) => pass(before)));
  const [anna, ben, ...more] = await users();
  assert.deepEqual(more, []);
  assert.deepEqual([anna?.groups, anna?.keys.length, anna?.admin], [['sudo', 'students'], 1, true]);
  assert.deepEqual([ben?.groups, ben?.admin], [['students'], false]);
  assert.equal((await registry()).accounts?.groups.length, 1);
});

test('what an operator changed or removed is never created or changed again', async (t) => {
  const { node, change, users } = station(t);
  await change({ act: 'add', name: 'ben', keys: [], groups: [] });
  const pass = node(settingsOf(YAML));
  await pass();
  assert.deepEqual((await users()).find(({ name }) => name === 'ben')?.groups, []);
  for (const name of ['anna', 'ben']) await change({ act: 'remove', name });
  await pass();
  await node(settingsOf(YAML))();
  assert.deepEqual(await users(), []);
});

test('a name that the system uses is refused, and the other accounts are created', async (t) => {
  const { node, users } = station(t);
  const { conditions } = await node(settingsOf('users: [{ name: ada }, { name: ben }]'))();
  assert.deepEqual(
    conditions?.map(({ code, evidence }) => [code, evidence]),
    [['account.refused', 'ada is a system user or group']],
  );
  assert.deepEqual(
    (await users()).map(({ name }) => name),
    ['ben'],
  );
});

test('mistakes in the accounts of the settings are found before a node starts', () => {
  const wrong = [
    ['{ name: Anna }', /lower-case/],
    ['{ name: slurm }', /belongs to a system account/],
    ['{ name: anna }, { name: anna }', /duplicate account/],
    ['{ name: anna, groups: [ben] }, { name: ben }', /belongs to a group/],
    ['{ name: anna, ssh_authorized_keys: [AAAA] }', /expected a public key/],
    ['{ name: anna, password: secret }', /yescrypt/],
  ] as const;
  for (const [users, expectation] of wrong) {
    const { problems } = readDocument('node.yaml', `users: [${users}]`);
    assert.match(problems[0]?.expectation ?? '', expectation, users);
    assert.ok(!JSON.stringify(problems).includes('secret'), 'a secret in a message');
  }
});

test('among many nodes, one without a vote leaves the accounts to the voters for a while', async (t) => {
  const { node, users } = station(t);
  const { againMs = 0 } = await node(settingsOf(YAML), 'client', 199)();
  assert.ok(againMs > 19_000 && againMs < 40_000, `${againMs} ms`);
  assert.deepEqual(await users(), []);
  await node(settingsOf('users: [{ name: carl }]'), 'voter', 199)();
  assert.equal((await users()).length, 1);
  const pass = node(settingsOf(YAML), 'client', 8);
  await clock.pause(((await pass()).againMs ?? 0) + 10);
  await pass();
  assert.equal((await users()).length, 3);
});
