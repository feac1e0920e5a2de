import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { runCli } from '../build/cli/testing/run-cli.ts';
import { installAgent } from '../test/cluster/agent-bundle.ts';
import { entering, PATH, runWell, startHolder } from '../test/cluster/namespaces/programs.ts';
import { createRig, ipBatch, type Rig } from '../test/cluster/namespaces/rig.ts';
import { type SshHost, startHost } from '../test/ssh/hosts.ts';
import { runRemote } from './testing/provider.ts';
import { newStack, valueIn } from './testing/stack.ts';

/** test/pulumi.test.ts says how many. */
const HOSTS = Number(process.env.CLUSTEROS_PULUMI_HOSTS ?? 1);

test('the example makes hosts with a real SSH server and a real agent one cluster', async (t) => {
  if (process.getuid?.() !== 0) return t.skip('hosts in namespaces need root');
  const folder = mkdtempSync(path.join(tmpdir(), 'pulumi-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  await runWell(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', at('id')]);
  const rig = await createRig(['lan']);
  t.after(() => rig.dispose());
  const agent = path.join((await installAgent(folder)).bin, 'node-agent');
  const names = ['one', 'two', 'three'].slice(0, HOSTS);
  const hosts = await Promise.all(names.map((name) => startHost(t, name, at('id.pub'))));
  await Promise.all(hosts.map((host, index) => startAgent(t, rig, { host, agent, number: index + 1 })));
  const machines = hosts.map(({ name, port }) => `- {host: 127.0.0.1, port: ${port}, name: ${name}}`);
  writeFileSync(at('machines.yaml'), ['user: root', 'key: id', 'machines:', ...machines].join('\n'));
  const { code, stderr } = await runCli('rollout', 'check', '--inventory', at('machines.yaml'));
  assert.equal(code, 0, stderr);

  process.chdir(folder);
  const clusterKey = Buffer.alloc(32, 77).toString('base64');
  const { resources } = await newStack({ clusterKey }, (resource) => runRemote(resource, folder));
  const { clusterId, meshAddresses } = await import('./example/index.ts');
  const addresses = await valueIn(meshAddresses);
  assert.deepEqual(Object.keys(addresses), names);
  await valueIn(clusterId);
  for (const { name, secrets } of resources.values()) t.diagnostic(`${name}: secret ${secrets.join(', ')}`);
  const status = JSON.parse((await hosts[0]?.run('node-agent', 'status', '--json')) ?? '');
  assert.equal(await valueIn(clusterId), status.cluster.uuid);
  assert.equal(addresses.one, status.mesh.address);
  assert.equal(status.gossip.alive, HOSTS);

  await t.test('a node that refuses a key ends its command with the reason', async () => {
    const seed = resources.get('lab-one-seed');
    assert.ok(seed);
    const other = Buffer.alloc(32, 78).toString('base64');
    const lines = (key: string) => Buffer.from(`${key}\n`).toString('base64');
    const stdin = String(seed.inputs.stdin).replace(lines(clusterKey), lines(other));
    await assert.rejects(
      runRemote({ ...seed, inputs: { ...seed.inputs, stdin } }, folder),
      /^Error: lab-one-seed: exit code 1: cluster\.key: [^{}]+$/,
    );
  });
});

interface Start {
  readonly host: SshHost;
  readonly agent: string;
  readonly number: number;
}

/** On the network of the rig: its SSH server listens on this machine's loopback, where agents would meet. */
async function startAgent(t: TestContext, rig: Rig, { host, agent, number }: Start): Promise<void> {
  const net = await startHolder(['unshare', '--net', 'sh', '-c', 'echo ready; read -r _'], 0);
  t.after(() => net.close());
  await rig.ip([
    `link add port${number} type veth peer name eth0 netns ${net.init}`,
    `link set port${number} master lan up`,
  ]);
  await ipBatch(net.init, [
    'link set lo up',
    `addr add 10.99.0.${number}/24 brd + dev eth0`,
    'link set eth0 up',
  ]);
  await host.run('sh', '-c', 'ln -s "$1" /usr/local/bin/ && mkdir /run/clusteros', 'sh', agent);
  const start = 'mount -t sysfs sysfs /sys && exec node-agent start';
  const inHost = entering(
    host.init,
    ['--mount', '--uts', '--pid'],
    ['chroot', '/mnt/root', 'sh', '-c', start],
  );
  // It ends with its host.
  spawn('nsenter', [`--net=/proc/${net.init}/ns/net`, ...inHost], { env: { PATH }, stdio: 'ignore' });
}
