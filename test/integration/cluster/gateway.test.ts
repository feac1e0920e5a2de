// needs: cpu 0.4, memory 1.5 GiB
/** The door on the LAN: every node is one, so the death of a node closes none of the others. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ANNOUNCE } from '../../../agent/workloads/gateway/lan-address.ts';
import { gateway } from '../../../image-layers/gateway/layer.ts';
import { asHost, bitsOf } from '../../../settings/ip-address.ts';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { holderOf } from '../../cluster/leadership.ts';
import type { Machine } from '../../cluster/machines.ts';
import { portStates } from '../../cluster/ports.ts';
import { eventually } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';
import { ROOT } from '../../images.ts';

const NODE_YAML = 'consensus: { expect: 3 }\nexpose: { page: 443 }\n';
const CA = '/tmp/clusteros.crt';
const SOON = { deadlineMs: 60_000, everyMs: 250 };

test('the page is reached through every node, also after its holder lost power', {
  skip: depth('the page through every node, while its holder dies', 1),
}, async (t) => {
  await withCluster(t, { hosts: 3, seed: { key: newKey(), nodeYaml: NODE_YAML } }, async ({ machines }) => {
    await formCluster(machines);
    const holder = await holderOf(machines);
    const [client, other] = machines.filter((machine) => machine !== holder);
    assert.ok(client && other);
    await client.writeFile(CA, await holder.must(['node-agent', 'ca', 'show']));
    for (const door of machines) {
      await eventually(`${door.name} answers`, () => pageThrough(client, door), SOON);
    }
    assert.deepEqual(await portStates(client, other.address, [443, 80, 6443]), {
      443: 'open',
      80: 'silent',
      6443: 'silent',
    });

    await holder.powerCut();
    const cutMs = performance.now();
    const sinceCut = () => `${Math.round(performance.now() - cutMs)} ms`;
    const taken = holderOf([client, other]).then(sinceCut);
    await eventually('the other door leads to the next holder', () => pageThrough(client, other), {
      ...SOON,
      // The longest lease is a minute.
      deadlineMs: 180_000,
    });
    const answered = sinceCut();
    t.diagnostic(`after the power cut: next holder ${await taken}, page ${answered}`);
  });
});

const ASK_NAME = `const [, library, type, own] = process.argv;
const six = { type: 'udp6', ip: 'ff02::fb', interface: '::%eth0', bind: '::' };
const mdns = require(library)(type === 'A' ? { interface: own, bind: '0.0.0.0' } : six);
mdns.on('response', ({ answers: [it] }) => it?.type === type && process.stdout.write(it.data, () => process.exit()));
mdns.query('clusteros.local', type);`;

for (const shared of ['10.99.200.1', 'fd00:5::200']) {
  const skip = depth(`the address ${shared} of the cluster, while each node dies`, 3);
  test(`a client of ${shared} continues within 10 s after the death of any node`, { skip }, (t) =>
    loseEachNode(t, shared),
  );
}

async function loseEachNode(t: TestContext, shared: string): Promise<void> {
  const isSix = bitsOf(shared) === 128;
  // The aim is that of quiet machines: busy ones would agree on a longer lease.
  const settings = { consensus: { expect: 3 }, expose: { page: 443, address: shared } };
  const seed = { key: newKey(), nodeYaml: JSON.stringify(settings) };
  const files = gateway.files.filter(({ path }) => path === ANNOUNCE);
  await withCluster(t, { hosts: isSix ? 0 : 4, seed, files, timers: 'fast' }, async (cluster) => {
    const giveAddress = async (it: Machine) => {
      if (isSix)
        await it.must(['ip', 'address', 'replace', `fd00:5::${it.name.slice(1)}/64`, 'dev', 'eth0', 'nodad']);
    };
    while (cluster.machines.length < 4) await giveAddress(await cluster.add({ links: [{ network: 'lan' }] }));
    const [client, ...nodes] = cluster.machines;
    assert.ok(client);
    await client.must(['ip', 'address', 'add', `${shared}/${bitsOf(shared)}`, 'dev', 'eth0']);
    await Promise.all(nodes.map((it) => it.startAgent()));
    const statuses = async () => JSON.stringify(await Promise.all(nodes.map((it) => it.agentStatus())));
    const having = async () => {
      const shown = nodes
        .filter(({ on }) => on)
        .map((it) => it.must(['ip', 'address', 'show', 'to', shared]));
      return (await Promise.all(shown)).filter(Boolean).length;
    };
    await eventually(
      'an address in use is refused',
      async () => /it is in use by \S+;/.test(await statuses()),
      SOON,
    );
    assert.equal(await having(), 0);
    await client.must(['ip', 'address', 'delete', `${shared}/${bitsOf(shared)}`, 'dev', 'eth0']);
    await settled(nodes);

    await client.writeFile(CA, await (await holderOf(nodes)).must(['node-agent', 'ca', 'show']));
    const curl = [
      'curl',
      '-fsS',
      '--connect-timeout',
      '0.5',
      '-m',
      '2',
      '--cacert',
      CA,
      `https://${asHost(shared)}/`,
    ];
    const answers = () => eventually('the address answers', () => client.must(curl), SOON);
    await answers();
    const library = `${ROOT}/node_modules/multicast-dns`;
    assert.equal(
      await client.must([
        process.execPath,
        '-e',
        ASK_NAME,
        library,
        ...(isSix ? ['AAAA'] : ['A', client.address]),
      ]),
      shared,
    );

    for (const node of nodes) {
      for (const role of ['lan-address', 'page']) {
        const move = async () =>
          (await holderOf(nodes, role)) === node ||
          node.must(['node-agent', 'role', 'move', role, node.name]);
        await eventually(`${node.name} holds ${role}`, move, SOON);
      }
      await answers();
      assert.equal(await having(), 1);
      await node.powerCut();
      const cutMs = performance.now();
      await answers();
      const tookMs = Math.round(performance.now() - cutMs);
      t.diagnostic(`without ${node.name}, which had address and page: ${tookMs} ms`);
      assert.ok(tookMs <= 10_000, `${tookMs} ms`);
      await node.powerOn();
      await giveAddress(node);
      await settled(nodes);
    }
  });
}

/** By the name that all nodes share. */
async function pageThrough(client: Machine, door: Machine): Promise<boolean> {
  const to = ['--resolve', `clusteros.local:443:${door.address}`, 'https://clusteros.local/'];
  const page = await client.must(['curl', '-fsS', '-m', '40', '--cacert', CA, ...to], { timeoutMs: 45_000 });
  assert.match(page, /<title>clusteros/);
  return true;
}
