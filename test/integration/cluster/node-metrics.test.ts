// needs: cpu 0.4, memory 1.5 GiB
/**
 * A workload of every node with its real program: it does not depend on the agent, only on whether it may run there. And
 * who reaches what in the mesh.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetGroup } from '../../../agent/interface/metrics/targets.ts';
import { formCluster, newKey } from '../../cluster/forming.ts';
import { holderOf } from '../../cluster/leadership.ts';
import type { Machine } from '../../cluster/machines.ts';
import { portStates } from '../../cluster/ports.ts';
import { eventually, eventuallyHolds } from '../../cluster/waits.ts';
import { withCluster } from '../../cluster/with-cluster.ts';
import { depth } from '../../depth.ts';

const NODE_YAML = `consensus: { expect: 3 }
workloads: { node-metrics: { where: "!bare" } }
firewall: { mesh_open: [tcp/500] }
`;
/** Exit code of curl. */
const COULD_NOT_CONNECT = 7;
const PROGRAM = 'prometheus-node-exporter';
const SOON = { deadlineMs: 180_000, everyMs: 250 };

const skip = depth('the exporter of a node whose agent fails', 1);

test('every node has an exporter on the mesh, even when the agent fails', { skip }, async (t) => {
  const seed = { key: newKey(), nodeYaml: NODE_YAML };
  const environment = { CLUSTEROS_WORKLOADS_NODE_METRICS_ENABLED: 'yes' };
  await withCluster(t, { hosts: 3, seed, environment }, async ({ machines }) => {
    await formCluster(machines);
    const holder = await holderOf(machines);
    const [one, other] = machines.filter((machine) => machine !== holder);
    assert.ok(one && other);

    await eventually('all three are found, and answer', () => found(holder, machines), SOON);
    for (const { targets } of await targetsSeenBy(one)) {
      assert.match(await one.must(['curl', '-fsS', '-m', '5', `http://${targets}/metrics`]), /^# TYPE /m);
    }
    // From the machine itself, which no firewall keeps out.
    assert.equal(
      (await one.exec(['curl', '-m', '5', `http://${one.address}:9100/metrics`])).code,
      COULD_NOT_CONNECT,
    );

    await eventuallyHolds('only what is listed is open', () => onlyWhatIsListed(one, holder), SOON);

    const pid = await exporterOf(one);
    await one.killAgent();
    assert.ok((await targetsSeenBy(holder)).length > 0);
    assert.equal(await exporterOf(one), pid);
    await one.startAgent();
    await one.until('it knows its exporter', runsHere, SOON.deadlineMs);
    assert.equal(await exporterOf(one), pid, 'the next agent found it');
    assert.equal(await one.kill(PROGRAM, 'SIGKILL'), 1);
    await eventually(
      'another exporter runs',
      async () => ![undefined, pid].includes(await exporterOf(one)),
      SOON,
    );

    await holder.must(['node-agent', 'label', one.name, 'bare=']);
    await eventually(
      'it has gone from the labelled node',
      async () => (await exporterOf(one)) === undefined,
      SOON,
    );
    await eventually('the others are found', () => found(holder, [holder, other]), SOON);
    await other.must(['node-agent', 'leave', '--yes'], { timeoutMs: 400_000 });
    assert.equal(await exporterOf(other), undefined);
    await eventually('the one that stays is found', () => found(holder, [holder]), SOON);
  });
});

/** In the mesh a port is open when somebody says so; what the agents say to each other is nothing for users and jobs. */
async function onlyWhatIsListed(from: Machine, to: Machine): Promise<void> {
  const { mesh } = await to.agentStatus();
  const address = mesh?.address ?? '';
  assert.deepEqual(await portStates(from, address, [7374, 9100, 500, 501]), {
    7374: 'open',
    9100: 'open',
    // Nobody listens, and the firewall lets that be known.
    500: 'closed',
    501: 'silent',
  });
  const connects = async (uid: number, url: string) => {
    const user = ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups'];
    return (await from.exec([...user, 'curl', '-s', '-m', '10', url])).code !== COULD_NOT_CONNECT;
  };
  const [root, serf, dynamic, ordinary] = [0, 871, 61_184, 1_000];
  for (const uid of [root, serf, dynamic]) {
    assert.ok(await connects(uid, `https://${address}:7374`), `user ${uid} reaches etcd`);
    assert.ok(await connects(uid, `https://${to.address}:7947`), `user ${uid} reaches the cards`);
  }
  assert.ok(!(await connects(ordinary, `https://${address}:7374`)));
  assert.ok(!(await connects(ordinary, `https://${to.address}:7947`)));
  assert.ok(await connects(ordinary, `http://${address}:9100`), 'what a workload opens is for users too');
}

async function targetsSeenBy(machine: Machine): Promise<TargetGroup[]> {
  return JSON.parse(await machine.must(['curl', '-fsS', '-m', '5', 'http://10.42.255.1/metrics/targets']));
}

/** Whether exactly these machines have an exporter in the document, and each runs. */
async function found(witness: Machine, machines: readonly Machine[]): Promise<true> {
  const groups = await targetsSeenBy(witness);
  const nodes = groups.filter(({ labels }) => labels.job === 'node').map(({ labels }) => labels.node);
  assert.deepEqual(nodes.sort(), machines.map(({ name }) => name).sort());
  for (const machine of machines) assert.ok(await exporterOf(machine), `${machine.name} has none`);
  return true;
}

async function exporterOf(machine: Machine): Promise<number | undefined> {
  return (await machine.processes()).find(({ name }) => name === PROGRAM)?.pid;
}

function runsHere({ workloads = [] }: Awaited<ReturnType<Machine['agentStatus']>>): boolean {
  return workloads.some(({ name, state }) => name === 'node-metrics' && state === 'running');
}
