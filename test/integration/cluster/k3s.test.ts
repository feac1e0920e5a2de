// needs: cpu 0.6, memory 2 GiB
/**
 * Kubernetes on every node, which nobody sets up: who its servers are, and how it comes back. With a stand-in for k3s
 * (test/cluster/k3s/stand-in-program.ts), or a real one: CLUSTEROS_K3S=/path/to/k3s.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { StatusDocument } from '../../../agent/interface/api/view.ts';
import { formCluster, newKey, settled } from '../../cluster/forming.ts';
import { askApi } from '../../cluster/k3s/ask.ts';
import { k3sHosts } from '../../cluster/k3s/files.ts';
import { imageArchive } from '../../cluster/k3s/image-archive.ts';
import { holderOf, roleIn } from '../../cluster/leadership.ts';
import type { Machine } from '../../cluster/machines.ts';
import { eventually } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth, howMany } from '../../depth.ts';

const ROLE = 'k3s-api';
/** A dead server is replaced after five minutes at the slowest pace. */
const SOON = { deadlineMs: 600_000, everyMs: 500 };
const RESTORES = howMany(0, 1, 'all servers of Kubernetes go back to a snapshot', 2);

test('one Kubernetes forms, and recovers automatically after every loss', {
  skip: depth('Kubernetes with a stand-in for k3s, through every loss', 5),
}, async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 4 }\n' };
  await withCluster(t, { hosts: 4, seed, ...k3sHosts() }, async (cluster) => {
    const { machines } = cluster;
    await formCluster(machines);
    await summary(machines, '4 of 4 nodes ready, 3 servers');
    await everyNodeGetsImages(machines);
    const began = await memberships(machines);
    assert.equal(new Set(began.map(({ cluster: id }) => id)).size, 1, 'there is one');
    assert.equal(
      began.filter(({ serverToken }) => serverToken !== undefined).length,
      3,
      'only servers get their token',
    );

    if (RESTORES > 0) await goBack(machines);

    const first = await holderOf(machines, ROLE);
    const { id: labelled = '' } = await first.agentStatus();
    await first.must(['node-agent', 'label', labelled, 'disk=ssd']);
    await eventually(
      'Kubernetes has the label',
      async () => /"clusteros.io.disk": ?"ssd"/.test(await askApi(first, '/api/v1/nodes')),
      SOON,
    );
    const worker = machines.find((_, index) => began[index]?.serverToken === undefined);
    assert.ok(worker);
    await eventually('kubectl has access on a node that is no server', () => hasAccess(worker), SOON);
    await first.powerCut();
    const others = machines.filter((machine) => machine !== first);
    // The fourth node becomes a voter in its place, and a server too.
    await summary(others, '3 of 3 nodes ready, 3 servers');
    await first.powerOn();
    await summary(machines, '4 of 4 nodes ready, 3 servers');

    const formed = await memberships(machines);
    assert.equal(formed[0]?.cluster, began[0]?.cluster);
    await Promise.all(machines.map((machine) => machine.powerCut()));
    await Promise.all(machines.map((machine) => machine.powerOn()));
    await summary(machines, '4 of 4 nodes ready, 3 servers');
    assert.deepEqual(await memberships(machines), formed, 'nobody had to join again');

    // Installed again, it is another node with the same name.
    const [again] = machines.filter((_, index) => formed[index]?.serverToken !== undefined);
    assert.ok(again);
    const stay = machines.filter((machine) => machine !== again);
    const { id = '' } = await again.agentStatus();
    await again.powerCut();
    const [witness] = stay;
    await witness?.until(
      'it is missed',
      ({ members = [] }) => members.some((member) => member.id === id && member.status === 'failed'),
      60_000,
    );
    await witness?.must(['node-agent', 'evict', id, '--yes', '--keep-key'], { timeoutMs: 120_000 });
    await summary(stay, '3 of 3 nodes ready, 3 servers');
    await again.wipe();
    await again.powerOn();
    await settled(machines);
    await summary(machines, '4 of 4 nodes ready, 3 servers');

    // With it goes all that k3s had there, also what would let it in again.
    const password = () => again.readText(`${again.paths.state}/../rancher/etc/node/password`);
    const before = await password();
    await again.must(['node-agent', 'reset', '--yes'], { timeoutMs: 200_000 });
    await eventually('a new Kubernetes begins', async () => (await password()) !== before, SOON);
  });
});

async function everyNodeGetsImages(machines: readonly Machine[]): Promise<void> {
  const folder = ({ paths }: Machine) => `${paths.state}/../rancher/k3s/agent/images`;
  const archives = async (machine: Machine) =>
    (await machine.must(['ls', folder(machine)])).split('\n').filter((name) => name.startsWith('cluster-'));
  const [first] = machines;
  await first?.writeFile('/tmp/app.tar', await imageArchive('registry.example/app:1'));
  await first?.must(['node-agent', 'image', 'load', '/tmp/app.tar'], { timeoutMs: 60_000 });
  await eventually(
    'every node has the images',
    async () => (await Promise.all(machines.map(archives))).every((found) => found.length === 1),
    SOON,
  );
}

/** Back to a snapshot while all work: the other servers must set their data aside and join again. */
async function goBack(machines: readonly Machine[]): Promise<void> {
  const before = await memberships(machines);
  const isServer = ({ serverToken }: Member) => serverToken !== undefined;
  const [server, ...others] = machines.filter((_, index) => isServer(before[index] as Member));
  const worker = machines.find((_, index) => !isServer(before[index] as Member));
  assert.ok(server && worker);
  const kube = (...words: string[]) => ['node-agent', 'k3s', 'snapshot', ...words];
  const refused = await worker.exec(kube('save', '/tmp/stolen.db'));
  assert.match(refused.stderr, /cannot take Kubernetes snapshots/);

  await server.must(kube('save', '/tmp/kubernetes.db'));
  assert.match(await server.must(kube('list')), /00000001-/);
  const restore = kube('restore', '/tmp/kubernetes.db', '--yes');
  assert.match((await server.exec(restore)).stderr, /Kubernetes still has quorum/);
  await server.must([...restore, '--force']);
  for (const [index, machine] of machines.entries()) {
    if (machine === worker) continue;
    await eventually(
      `${machine.name} has another seat`,
      async () => (await memberships([machine]))[0]?.seat !== before[index]?.seat,
      SOON,
    );
  }
  await summary(machines, '4 of 4 nodes ready, 3 servers');
  for (const machine of [server, ...others]) {
    await machine.must(['test', '-d', `${machine.paths.state}/../rancher/k3s.old/server/db`]);
  }
  assert.deepEqual((await memberships([worker]))[0], before[machines.indexOf(worker)], 'agents stay');
}

const TWICE = depth('Kubernetes whose servers are lost permanently, twice', 5);

test('Kubernetes outlives its servers, as long as one node has its data', { skip: TWICE }, async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 3 }\n' };
  await withCluster(t, { hosts: 3, seed, ...k3sHosts() }, async ({ machines }) => {
    await formCluster(machines);
    await summary(machines, '3 of 3 nodes ready, 3 servers');
    const [last, returns, lost] = machines;
    assert.ok(last && returns && lost);
    await Promise.all([returns.powerCut(), lost.powerCut()]);
    await rebuild(last);
    await summary([last], '1 of 3 nodes ready, 1 server');

    // Of two nodes one is the server, and the other has a copy.
    await returns.powerOn();
    await summary([last, returns], '2 of 3 nodes ready, 1 server');
    await eventually(
      'the second node gets a snapshot',
      async () => (await returns.exec(['node-agent', 'k3s', 'snapshot', 'save', '/tmp/copy.db'])).code === 0,
      SOON,
    );
    await last.powerCut();
    await rebuild(returns);
    await summary([returns], '1 of 3 nodes ready, 1 server');
  });
});

test('a worker says why k3s refuses it, takes a new name, and can be left out', {
  skip: depth('changes of a worker of Kubernetes', 3),
}, async (t) => {
  const seed = { key: newKey(), nodeYaml: 'consensus: { expect: 2 }\n' };
  await withCluster(t, { hosts: 2, seed, ...k3sHosts() }, async ({ machines }) => {
    await formCluster(machines);
    await summary(machines, '2 of 2 nodes ready, 1 server');
    const server = await holderOf(machines, ROLE);
    const worker = machines.find((machine) => machine !== server) ?? assert.fail();
    const k3s = async () =>
      (await worker.exec(['pgrep', '--full', '(k3s|stand-in-program.ts) agent'])).stdout;
    assert.match(await worker.must(['getent', 'hosts', 'k3s']), /^10\.42\.255\.3 /);

    const before = await k3s();
    assert.notEqual(before, '');
    await worker.stopAgent();
    await worker.startAgent();
    await summary(machines, '2 of 2 nodes ready, 1 server');
    assert.equal(await k3s(), before, 'a restart of the agent leaves k3s alone');

    await worker.must(['rm', `${worker.paths.state}/../rancher/etc/node/password`]);
    await worker.must(['kill', ...before.trim().split('\n')]);
    const namesRemedy = ({ workloads = [] }: StatusDocument) =>
      workloads.some(({ endedBy }) => endedBy?.includes('kubectl delete node'));
    await worker.until('it says that its password is refused', namesRemedy, SOON.deadlineMs);

    await worker.setSeed({ ...seed, nodeYaml: 'name: renamed\n' });
    const isRenamed = async () => (await askApi(server, '/api/v1/nodes')).includes('"renamed"');
    await eventually('Kubernetes has the new name', isRenamed, SOON);
    await summary(machines, '2 of 2 nodes ready, 1 server');

    await worker.setSeed({
      ...seed,
      nodeYaml: 'name: renamed\nworkloads: { k3s-agent: { enabled: false } }\n',
    });
    const isClean = async () =>
      (await k3s()) === '' &&
      !/flannel|clusteros-k3s/.test(await worker.must(['sh', '-c', 'ip link; nft list tables']));
    await eventually('nothing of k3s runs there', isClean, SOON);
  });
});

/** First the cluster, then its Kubernetes: as the conditions say. */
async function rebuild(machine: Machine): Promise<void> {
  const orders = [
    ['consensus.no-quorum', 'recover --force-new-cluster'],
    ['k3s.no-quorum', 'k3s snapshot restore'],
  ] as const;
  for (const [code, order] of orders) {
    const isSaid = ({ conditions }: StatusDocument) => conditions.some((each) => each.code === code);
    await machine.until(`it says ${code}`, isSaid, 180_000);
    await machine.must(['node-agent', ...order.split(' '), '--yes'], { timeoutMs: 300_000 });
  }
}

async function summary(machines: readonly Machine[], wanted: string): Promise<void> {
  await eventually(
    `Kubernetes has ${wanted}`,
    async () => {
      const holder = await holderOf(machines, ROLE);
      const said = roleIn(await holder.agentStatus(), ROLE)?.summary;
      // Behind it is what does not run: without a registry, a real k3s has no images for its own pods.
      if (said?.split('; ')[0] !== wanted) throw new Error(said ?? 'no report');
      // After a restore Kubernetes shows for a while what the snapshot says of its nodes.
      for (const machine of machines) {
        const { workloads = [] } = await machine.agentStatus();
        const late = workloads.find(({ name, state }) => name.startsWith('k3s-') && state === 'waiting');
        if (late !== undefined) throw new Error(`${machine.name}: ${late.name} waits: ${late.reason}`);
      }
      return true;
    },
    SOON,
  );
}

/** With what `kubectl` would use there, at the address that moves; the certificate has no such name in the stand-in. */
async function hasAccess(machine: Machine): Promise<boolean> {
  const { clusters, users } = parse(await machine.must(['node-agent', 'k3s', 'kubeconfig']));
  await machine.writeFile(
    '/tmp/ca.crt',
    Buffer.from(clusters[0].cluster['certificate-authority-data'], 'base64'),
  );
  const who = ['--cacert', '/tmp/ca.crt', '--header', `authorization: Bearer ${users[0].user.token}`];
  const way = ['--connect-to', 'localhost:6443:10.42.255.3:6443', 'https://localhost:6443/api/v1/nodes'];
  const seen = await machine.must(['curl', '--silent', '--show-error', '--fail', ...who, ...way]);
  return seen.includes('clusteros.io/id');
}

interface Member {
  readonly cluster: string;
  readonly seat?: string;
  readonly serverToken?: string;
}

async function memberships(machines: readonly Machine[]): Promise<Member[]> {
  return Promise.all(
    machines.map(
      async (machine) => JSON.parse(await machine.readText(`${machine.paths.state}/k3s.json`)) as Member,
    ),
  );
}
