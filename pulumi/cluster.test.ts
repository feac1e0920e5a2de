import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import * as pulumi from '@pulumi/pulumi';
import { ROOT_SHELL } from '../build/rollout/remote-program.ts';
import { Cluster, type ClusterArgs } from './index.ts';
import { seedOffer, settingsOffer } from './offers.ts';
import { type Connection, withHostKey } from './on-node.ts';
import { newStack, valueIn } from './testing/stack.ts';

const KEY = Buffer.alloc(32, 77).toString('base64');
const PASSWORD = 'not-for-others';

/** A cluster of three under mocks: nothing reaches a machine. */
async function made(more: Partial<ClusterArgs> = {}) {
  const stack = await newStack({}, async ({ name }) => ({
    // As the provider has it, all output is secret.
    stdout: pulumi.secret(`id-of-${name}\n10.42.0.7\n0f8fad5b`),
    stderr: '',
  }));
  const connection = (host: string) => ({ host, password: PASSWORD, hostKey: 'ssh-ed25519 AAAA' });
  const cluster = new Cluster('lab', {
    clusterKey: KEY,
    settings: { consensus: { expect: 3 } },
    nodes: Object.fromEntries(['a', 'b', 'c'].map((name) => [name, { connection: connection(name) }])),
    ...more,
  });
  await pulumi.runtime.disconnect();
  return { cluster, ...stack };
}

test('each node gets its settings before the key, and the cluster is there when all have joined', async () => {
  const { steps } = await made();
  const comesBefore = (first: string, then: string) =>
    assert.ok(steps.indexOf(`end ${first}`) < steps.indexOf(`begin ${then}`), steps.join('\n'));
  for (const node of ['lab-a', 'lab-b', 'lab-c']) {
    comesBefore(`${node}-settings`, `${node}-seed`);
    comesBefore(`${node}-seed`, `${node}-joined`);
    comesBefore(`${node}-joined`, 'lab-formed');
  }
  // Each of them waits for the others to be given theirs.
  assert.ok(steps.indexOf('begin lab-c-settings') < steps.indexOf('begin lab-a-seed'));
  assert.equal(steps.length, 20);
});

test('secrets are marked as such, and stand in no command line', async () => {
  const { resources, cluster } = await made();
  const forms = [KEY, Buffer.from(`${KEY}\n`).toString('base64'), PASSWORD];
  for (const { name, inputs, secrets } of resources.values()) {
    assert.equal(inputs.create, ROOT_SHELL);
    for (const [input, value] of Object.entries(inputs)) {
      const found = forms.some((form) => JSON.stringify(value).includes(form));
      assert.ok(!found || secrets.includes(input), `${name}: ${input}`);
    }
  }
  assert.match(String(resources.get('lab-a-seed')?.inputs.stdin), new RegExp(forms[1] ?? ''));
  for (const output of [cluster.clusterId, cluster.meshAddresses, cluster.nodes.a?.nodeId])
    assert.equal(await pulumi.isSecret(output as pulumi.Output<unknown>), false);
  assert.equal(await valueIn(cluster.clusterId), '0f8fad5b');
});

test('what has not changed has the same inputs, so that Pulumi does not run it again', async () => {
  const [first, same, changed] = [
    await made(),
    await made(),
    await made({ settings: { consensus: { expect: 3 }, labels: { disk: 'ssd' } } }),
  ];
  assert.deepEqual(same.resources, first.resources);
  const differing = [...first.resources].filter(
    ([name, { inputs }]) => JSON.stringify(inputs) !== JSON.stringify(changed.resources.get(name)?.inputs),
  );
  assert.deepEqual(
    differing.map(([name]) => name).sort(),
    ['a', 'b', 'c'].flatMap((node) => [`lab-${node}-joined`, `lab-${node}-settings`]),
  );
});

test('nodes without settings keep those of their seed', async () => {
  const { resources } = await made({ settings: undefined });
  assert.deepEqual(
    [...resources.keys()].filter((name) => name.endsWith('settings')),
    [],
  );
});

test('the manual shows the program of the example', () => {
  const read = (file: string) => readFileSync(path.join(import.meta.dirname, file), 'utf8');
  const [, ...program] = read('example/index.ts').split('\n');
  assert.ok(read('../docs/guides/pulumi.md').includes(program.join('\n')));
});

test('a mistake is reported before a machine is reached, and without the secret', () => {
  const wrong = { log: 'loud', colour: 'red' } as object;
  assert.throws(
    () => settingsOffer('a', wrong),
    /^Error: the settings of a are invalid:\n {2}log: .*\n {2}colour: unknown key/,
  );
  assert.throws(() => seedOffer('a', {}), /a needs either clusterKey or token/);
  assert.throws(() => seedOffer('a', { clusterKey: KEY, token: 'x' }), /either/);
  assert.throws(() => seedOffer('a', { clusterKey: 'c2hvcnQ=' }), /^(?!.*c2hv).*decodes to 5 bytes/);
  assert.throws(() => seedOffer('a', { token: 'nonsense' }), /^(?!.*nonsense).*node-agent token create/);
  assert.throws(() => withHostKey('a', { host: 'a' } as Connection), /needs hostKey/);
  assert.throws(() => withHostKey('a', { host: 'a', hostKey: 'ssh-rsa AAAA' }), /use its ssh-ed25519 key/);
});
