// needs: deadlines
/** The rules for the fabric in the kernel, between two machines on one cable. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import * as path from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Port } from '../../base/config/ports.ts';
import { settingsSchema } from '../../base/config/settings.ts';
import { programs } from '../../base/host.ts';
import type { View } from '../engine/controller.ts';
import { engineFor, eventually } from '../engine/testing/engine.ts';
import { renderFirewall } from './firewall.ts';
import { firewallController } from './nftables.ts';
import { knownCard } from './testing/cards.ts';
import { inNamespaces, type Machine, twoMachines } from './testing/namespaces.ts';

const NETWORK = '192.168.77.0/24';
const [OWN, MEMBER, STRANGER] = ['192.168.77.1', '192.168.77.2', '192.168.77.9'];
const MESH = { protocol: 'tcp', audience: 'mesh' } as const;
const PORTS: readonly Port[] = [
  { ...MESH, port: 2049, summary: 'files', onFabric: true, systemOnly: true, boundToMesh: true },
  { ...MESH, port: '32768-60999', summary: 'jobs', onFabric: true },
  { ...MESH, port: 6818, summary: 'launch' },
  { ...MESH, port: 40001, summary: 'moved into the range' },
];
const SERVED = ['2049', '40000', '6818', '40001', '40002'];
const FABRIC = { link: 'eth0', address: OWN, members: new Map([['b', MEMBER]]) };
const ways = (from: string, to: string) => SERVED.map((port) => `${from}>${to}:${port}`);

inNamespaces(import.meta.filename, () => {
  for (const lan of ['closed', 'as-is']) {
    test(`with lan ${lan}, only members reach the ports of the fabric, until they are evicted`, async (t) => {
      const settings = settingsSchema.parse({
        fabric: NETWORK,
        firewall: { lan, open: ['tcp/40002', 'tcp/2049'] },
      });
      const [own, other] = await twoMachines();
      other.run('ip', 'address', 'add', `${STRANGER}/24`, 'dev', 'eth0');
      own.run('nft', renderFirewall(settings, PORTS, FABRIC));
      const [here, there] = [await probe(t, own, 0, SERVED), await probe(t, other, 0, ['2049'])];
      assert.equal(
        await there(...ways(MEMBER, OWN), ...ways(STRANGER, OWN)),
        'open open silent silent open silent silent silent silent open',
      );
      // The answers of another server arrive at a port inside the range.
      assert.equal(await here(`${OWN}>${OWN}:2049`, `${OWN}>${STRANGER}:2049`), 'open open');
      own.run('nft', renderFirewall(settings, PORTS, { ...FABRIC, members: new Map() }));
      assert.equal(await there(...ways(MEMBER, OWN)), 'silent silent silent silent open');
    });
  }

  test('users and pods reach the jobs of a member over the fabric, but not its files', async (t) => {
    const [[own, other], [pod]] = [await twoMachines(), await twoMachines()];
    own.run('ip', 'link', 'add', 'cni0', 'type', 'veth', 'peer', 'name', 'pod', 'netns', pod.pid);
    const connect = (link: string, last: number) =>
      `ip address add 10.44.0.${last}/24 dev ${link} && ip link set ${link} up`;
    own.run('sh', '-c', `${connect('cni0', 1)} && echo 1 >/proc/sys/net/ipv4/ip_forward`);
    pod.run('sh', '-c', `ip link delete eth0 && ${connect('pod', 2)} && ip route add default via 10.44.0.1`);
    other.run('ip', 'route', 'add', 'default', 'via', OWN);
    await probe(t, other, 0, SERVED);
    const both = (from: string) => ways(from, MEMBER).slice(0, 2);
    for (const fabric of [NETWORK, 'eth0']) {
      own.run('nft', renderFirewall(settingsSchema.parse({ fabric }), PORTS, FABRIC));
      const [system, user, inPod] = await Promise.all([
        probe(t, own, 900),
        probe(t, own, 20000),
        probe(t, pod, 0),
      ]);
      assert.equal(await system(...both(OWN)), 'open open');
      const [ofUser, ofPod] = await Promise.all([user(...both(OWN)), inPod(...both('10.44.0.2'))]);
      assert.match(ofUser, /^(refused|silent) open$/);
      assert.match(ofPod, /^(refused|silent) open$/);
    }
  });

  test('the controller follows the members, and keeps them through a restart of the agent', async () => {
    const resources = {
      facts: { settings: { settings: settingsSchema.parse({ fabric: 'eth0' }) } },
      clusterKey: {},
      links: [{ name: 'eth0', addresses: [{ family: 'IPv4', address: OWN, prefix: 24 }] }],
      cards: [knownCard('b', { addresses: [MEMBER] })],
    };
    const pass = async (controller: ReturnType<typeof firewallController>, more: object) => {
      const view: View = { get: (name) => ({ ...resources, ...more })[name], nudge: () => {} };
      const { conditions = [] } = await controller.reconcile(view, new AbortController().signal);
      const { stdout } = await programs.run(['nft', 'list', 'ruleset'], {});
      return { admits: stdout.includes(MEMBER), codes: conditions.map(({ code }) => code) };
    };
    const [first, second] = [firewallController(() => PORTS), firewallController(() => PORTS)];
    const [admitted, out] = [true, false].map((admits) => ({ admits, codes: [] }));
    assert.deepEqual(await pass(first, {}), admitted);
    assert.deepEqual(await pass(second, { links: undefined, cards: undefined }), admitted);
    assert.deepEqual(await pass(second, { registry: { evicted: ['b'] } }), out);
    assert.deepEqual(await pass(second, { links: [] }), { ...out, codes: ['fabric.missing'] });
    const facts = { settings: { settings: settingsSchema.parse({}) } };
    assert.deepEqual(await pass(second, { facts }), out);
  });

  test('a removed table and an eviction reach the rules at once, and other tables cause no pass', async (t) => {
    const controller = firewallController(() => PORTS);
    const reconcile = t.mock.method(controller, 'reconcile');
    const { store } = engineFor(t, [controller]);
    store.set('facts', { settings: { settings: settingsSchema.parse({ fabric: 'eth0' }) } });
    store.set('links', [{ name: 'eth0', addresses: [{ family: 'IPv4', address: OWN, prefix: 24 }] }]);
    store.set('cards', [knownCard('b', { addresses: [MEMBER] })]);
    store.set('clusterKey', {});
    const nft = (...words: string[]) => execFileSync('nft', words, { encoding: 'utf8' });
    const admits = () => nft('list', 'ruleset').includes(MEMBER);
    await eventually(admits);
    await reconcile.mock.calls.at(-1)?.result;
    nft('flush', 'ruleset');
    await eventually(admits);
    store.set('registry', { evicted: ['b'] });
    await eventually(() => !admits());
    await delay(1_500);
    const passes = reconcile.mock.callCount();
    nft('add', 'table', 'inet', 'other');
    store.set('registry', { evicted: ['b'], tokens: [] });
    await delay(700);
    assert.equal(reconcile.mock.callCount(), passes);
  });
});

/** Start a process of a user that serves these ports. @returns how to have it try connections */
async function probe(
  t: TestContext,
  { pid }: Machine,
  user: number,
  ports: readonly string[] = [],
): Promise<(...ways: string[]) => Promise<string>> {
  const program = [process.execPath, path.join(import.meta.dirname, 'testing/fabric-probe.ts')];
  const child = spawn('nsenter', ['--target', pid, '--net', '--', ...program, `${user}`, ...ports], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  t.after(() => child.kill());
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const ask = async (...ways: string[]): Promise<string> => {
    child.stdin.write(`${ways.join(' ')}\n`);
    return (await lines.next()).value;
  };
  await ask();
  return ask;
}
