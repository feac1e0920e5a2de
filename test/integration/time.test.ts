// needs: images, cpu 2, memory 3 GiB
/** Machines with clocks of their own, on an isolated LAN without a time server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newKey } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { withMachines } from '../cluster/qemu/with-machines.ts';
import { noUnitFailed } from '../cluster/systemd/units.ts';
import { eventually, eventuallyHolds } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

const HOUR_MS = 3_600_000;
const WAIT = { deadlineMs: 15 * 60_000, everyMs: 5_000 };
const NODE_YAML = `consensus: { expect: 3, timers: slowest }
workloads:
  node-metrics: { enabled: false }
`;
const skip = depth('three emulated machines whose clocks start an hour apart', 15);
const DHCP = depth('a time server from DHCP', 2);

/** A DHCP server and its client at the two ends of a cable inside the machine. */
const OWN_DHCP = {
  '10-cable.netdev': '[NetDev]\nName=router\nKind=veth\n[Peer]\nName=client\n',
  '10-router.network':
    '[Match]\nName=router\n[Network]\nAddress=192.0.2.1/24\nDHCPServer=yes\n[DHCPServer]\nNTP=192.0.2.1\nEmitRouter=no\n',
  '10-client.network': '[Match]\nName=client\n[Network]\nDHCP=ipv4\n',
};

test('three nodes that start an hour apart agree, run jobs, and survive a step', { skip }, async (t) => {
  const seed = { key: newKey(), nodeYaml: NODE_YAML };
  const clocksAheadMs = [0, HOUR_MS, 2 * HOUR_MS];
  await withMachines(t, { machines: 3, seed, clocksAheadMs }, async ({ machines }) => {
    const [first] = machines;
    assert.ok(first !== undefined);
    const srun = ['srun', '--nodes=3', '--immediate=30', 'date', '+%s'];
    const said = await eventually('a job runs on all machines', () => first.must(srun), WAIT);
    const seconds = said.trim().split('\n').map(Number);
    assert.equal(seconds.length, 3, said);
    assert.ok(Math.max(...seconds) - Math.min(...seconds) < 20, said);

    const stepped = await Promise.all(machines.map(wasSteppedByHours));
    assert.ok(stepped.filter(Boolean).length >= 2, `chrony stepped: ${stepped}`);
    for (const machine of machines) {
      await noUnitFailed(machine);
      await eventually(`${machine.name} serves time in the mesh only`, () => servesInMesh(machine), WAIT);
    }
    t.diagnostic(await first.must(['chronyc', '-n', 'sources']));
    await workAfterStepBack(first, machines);
  });
});

test('a node asks the time server that DHCP names', { skip: DHCP }, async (t) => {
  await withMachines(
    t,
    { machines: 1, seed: { key: newKey(), nodeYaml: 'firewall: { open: [udp/67] }\n' } },
    async ({ machines: [machine] }) => {
      assert.ok(machine !== undefined);
      for (const [name, text] of Object.entries(OWN_DHCP))
        await machine.writeFile(`/run/systemd/network/${name}`, text);
      await machine.must(['networkctl', 'reload']);
      const sources = () => machine.must(['chronyc', '-n', '-c', 'sources']);
      await eventually('chrony has the server', async () => (await sources()).includes(',192.0.2.1,'), WAIT);
    },
  );
});

/** As docs/guides/time.md tells an operator to set the time. */
async function workAfterStepBack(first: Machine, machines: readonly Machine[]): Promise<void> {
  await eventually('the first node begins a session', () => beginsSession(first), WAIT);
  const sbatch = ['sbatch', '--parsable', '--output=/dev/null'];
  const blocker = await first.must([...sbatch, '--nodes=3', '--exclusive', '--wrap=sleep infinity']);
  const waiting = (await first.must([...sbatch, '--wrap=true'])).trim();
  const show = () => first.must(['scontrol', 'show', 'job', waiting]);
  await eventually('a job waits its turn', async () => /EligibleTime=\d/.test(await show()), WAIT);

  const now = async () => Number(await first.must(['date', '+%s']));
  const before = await now();
  await Promise.all(machines.map((machine) => machine.must(['date', '--set=-5 hours'])));
  await eventually('the first node begins a session again', () => beginsSession(first), WAIT);
  await eventually('the queue is free', () => first.must(['scancel', blocker.trim()]), WAIT);
  await eventuallyHolds('the job has run', async () => assert.match(await show(), /=COMPLETED/), WAIT);
  assert.ok((await now()) < before - 4 * 3_600, 'the time that was set stays');
}

/** Drops a session and makes another, while handshakes that the peers begin (message type 1) are dropped. */
async function beginsSession(machine: Machine): Promise<string> {
  const script = `set -e
trap 'nft delete table inet probe' EXIT
nft 'add table inet probe; add chain inet probe in { type filter hook input priority -9; }
add rule inet probe in udp dport 51820 @th,64,8 1 drop'
set -- $(wg show wg0 allowed-ips | head -1)
all=$(wg showconf wg0)
wg set wg0 peer "$1" remove
echo "$all" | wg syncconf wg0 /dev/stdin
ping -c1 -w8 "\${2%/32}"`;
  return machine.must(['sh', '-c', script]);
}

async function wasSteppedByHours(machine: Machine): Promise<boolean> {
  const journal = await machine.must(['journalctl', '--unit=chrony', '--output=cat']);
  return /System clock was stepped by -?\d{4}\./.test(journal);
}

async function servesInMesh(machine: Machine): Promise<boolean> {
  const { mesh } = await machine.agentStatus();
  const sockets = await machine.must(['ss', '-Hlun', 'sport = :123']);
  assert.deepEqual(sockets.match(/\S+:123\b/g), [`${mesh?.address}:123`]);
  return true;
}
