/** Three servers and one node for pods: how soon Kubernetes is whole again. */

import assert from 'node:assert/strict';
import { BALANCE_TABLE } from '../agent/workloads/k3s/config.ts';
import { formCluster } from '../test/cluster/forming.ts';
import { askApi, askByAddress } from '../test/cluster/k3s/ask.ts';
import { holderOf, roleIn } from '../test/cluster/leadership.ts';
import type { HostMachine } from '../test/cluster/namespaces/machine.ts';
import { msUntil, type Pair, removeK3s, SOON, startByHand, withHosts } from './k3s-hosts.ts';

const ROLE = 'k3s-api';

export function measureCluster(): Promise<{ wiped: Pair; failover: Pair }> {
  return withHosts(4, async (...machines) => {
    await formCluster(machines);
    await machines[0]?.until(
      'Kubernetes is whole',
      (status) => roleIn(status, ROLE)?.summary === '4 of 4 nodes ready, 3 servers',
      SOON.deadlineMs,
    );
    const places = await Promise.all(machines.map(placeInEtcd));
    const [leader, follower, worker] = ['1', '0', undefined].map((place) => machines[places.indexOf(place)]);
    assert.ok(leader && follower && worker);
    const wiped = await measureWiped(worker, follower);
    if ((await holderOf(machines, ROLE)) !== leader) {
      await leader.must(['node-agent', 'role', 'move', ROLE, leader.name]);
    }
    return { wiped, failover: await measureFailover(leader, follower, worker) };
  });
}

/** '1' for the leader of the etcd inside k3s, '0' for other servers. */
async function placeInEtcd(machine: HostMachine): Promise<string | undefined> {
  const { stdout } = await machine.exec(['curl', '--silent', 'http://127.0.0.1:2381/metrics']);
  return /^etcd_server_is_leader (\d)/m.exec(stdout)?.[1];
}

/**
 * Ms until the node is Ready. By hand: from the start of k3s, after `kubectl delete node`. With the agent: from the moment
 * that the wiped machine is a member with its former name.
 */
async function measureWiped(worker: HostMachine, server: HostMachine): Promise<Pair> {
  const node = `/api/v1/nodes/${worker.name}`;
  const ready = (id = '') =>
    msUntil('the node is Ready', async () => {
      const text = await askApi(server, node);
      return text.includes(id) && text.includes('"KubeletReady"');
    });
  await removeK3s(worker);
  await askApi(server, node, '--request', 'DELETE');
  await startByHand(worker, 'agent');
  const plain = await ready();

  await worker.powerCut();
  await worker.wipe([worker.paths.state, `${worker.paths.state}/../rancher`]);
  await worker.powerOn();
  await worker.startAgent();
  await worker.until('its name is taken', ({ conditions }) => conditions.some(isOfName), SOON.deadlineMs);
  const { id } = await worker.until(
    'it has its name',
    ({ conditions }) => !conditions.some(isOfName),
    SOON.deadlineMs,
  );
  return { ours: await ready(id), plain };
}

function isOfName({ code }: { readonly code: string }): boolean {
  return code.startsWith('registry.name-');
}

/**
 * One machine leads that etcd and has the address. Ms to an answer at the address, for a node that is no server; and to one
 * of a server that is left, asked on its own machine.
 */
async function measureFailover(leader: HostMachine, other: HostMachine, worker: HostMachine): Promise<Pair> {
  const byAddress = () => msUntil('the address answers', () => askByAddress(worker));
  await byAddress();
  const rule = await worker.must(['nft', `list table ${BALANCE_TABLE}`]);
  const used = /dnat to (\S+)/.exec(rule)?.[1];
  const isLost = (await leader.must(['ip', 'address'])).includes(` ${used}/`);
  process.stderr.write(`the node uses ${isLost ? 'the server that loses power' : 'another server'}\n`);
  await leader.powerCut();
  const [ours, plain] = await Promise.all([
    byAddress(),
    msUntil('the API answers', () => askApi(other, '/api/v1/namespaces/default', '--max-time', '0.5')),
  ]);
  return { ours, plain };
}
