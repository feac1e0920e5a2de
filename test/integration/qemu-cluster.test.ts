// needs: images, cpu 2, memory 3 GiB
/**
 * Clusters of machines with their own kernels: systemd runs the engines in their sandboxes, the kernel makes the mesh, and
 * each machine has seen nothing but the image and one seed.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rebootGuest } from '../../qemu/booted.ts';
import { newKey } from '../cluster/forming.ts';
import type { Machine } from '../cluster/machines.ts';
import { NO_JOBS, withMachines } from '../cluster/qemu/with-machines.ts';
import { assertConfined } from '../cluster/systemd/confined.ts';
import { becomeOne, liveThrough } from '../cluster/systemd/life.ts';
import { noUnitFailed } from '../cluster/systemd/units.ts';
import { eventually } from '../cluster/waits.ts';
import { depth } from '../depth.ts';

/** Emulated processors are twenty times slower, on a host with much to do more. */
const LONG_MS = 15 * 60_000;
/** Where `auto` ends here, without the way there: busy.test.ts has that. */
const yamlFor = (machines: number) => `cluster:
  name: lab
consensus:
  expect: ${machines}
  timers: slowest
`;

/**
 * docker.test.ts lives the same life in containers, and tries from inside the same units what they may reach; single
 * machines with their own kernel are in first-boot.test.ts and install.test.ts.
 */
const PAIR = depth(
  'two emulated machines of one image and one seed, their jobs, and what their units reach',
  12,
);
const LIFE = depth('the whole life of three emulated machines', 20);

test('two machines with the same image and seed form one cluster, and run jobs', {
  skip: PAIR,
}, async (t) => {
  const key = newKey();
  await withMachines(t, { machines: 2, seed: { key, nodeYaml: yamlFor(2) } }, async ({ machines }) => {
    await becomeOne(machines, LONG_MS);
    await areInOrder(machines, key);
    await takesJobs(machines[0], machines.length);
    await assertConfined(machines[0]);
  });
});

test('three machines stay one cluster through failures', { skip: LIFE }, async (t) => {
  const key = newKey();
  await withMachines(t, { machines: 3, seed: { key, nodeYaml: yamlFor(3) + NO_JOBS } }, (cluster) =>
    liveThrough(cluster, {
      deadlineMs: LONG_MS,
      look: (machines) => areInOrder(machines, key),
      reboot: ({ hardware }) => rebootGuest(hardware),
    }),
  );
});

async function areInOrder(machines: readonly Machine[], key: string): Promise<void> {
  await areDifferent(machines);
  await Promise.all(machines.map((machine) => isInOrder(machine, machines.length, key)));
}

/** One image and one seed make as many machines as there are. */
async function areDifferent(machines: readonly Machine[]): Promise<void> {
  for (const file of ['/etc/machine-id', '/etc/ssh/ssh_host_ed25519_key.pub']) {
    const texts = await Promise.all(machines.map((machine) => machine.readText(file)));
    assert.equal(new Set(texts).size, machines.length, file);
  }
}

/** What only a machine with its own kernel shows. */
async function isInOrder(machine: Machine, count: number, key: string): Promise<void> {
  await noUnitFailed(machine);
  for (const unit of ['node-agent', 'clusteros-serf', 'clusteros-etcd']) {
    const state = await machine.exec(['systemctl', 'is-active', unit]);
    assert.equal(state.stdout.trim(), 'active', `${unit} of ${machine.name}`);
  }
  const { mesh } = await machine.agentStatus();
  assert.equal(mesh?.driver, 'kernel');
  const peers = await machine.must(['wg', 'show', 'wg0', 'peers']);
  assert.equal(peers.match(/^\S{44}$/gm)?.length, count - 1, peers);
  assert.match(await machine.must(['nft', 'list', 'table', 'inet', 'clusteros']), /udp dport 51820 accept/);
  const members = await machine.must(['sudo', '-n', '/usr/local/bin/serf', 'members']);
  assert.equal(members.match(/ alive /g)?.length, count, members);
  await eventually(`the watchdog of ${machine.name} fits its role`, () => watchdogFits(machine), {
    deadlineMs: 300_000,
    everyMs: 5_000,
  });
  const journal = await machine.must(['journalctl', '--boot', '--no-pager', '--output=short-full']);
  const warnings = ['--unit=node-agent', '--unit=clusteros-*', '--priority=warning', '--output=cat'];
  const warned = await machine.must(['journalctl', '--boot', '--no-pager', ...warnings]);
  // A holder whose lease ran out may commit nothing more. For any other end of a role, that is a fault.
  const lapses = journal.match(/role ended here .*lease could not be renewed in time/g)?.length ?? 0;
  const unsaved = warned.match(new RegExp(UNSAVED, 'g'))?.length ?? 0;
  const serious = warned
    .split('\n')
    .filter((line) => line !== '' && !SLOWNESS.test(line) && !FIRST_TRY.test(line))
    .filter((line) => !UNSAVED.test(line) || unsaved > lapses);
  assert.deepEqual(serious, [], `warnings of ${machine.name}`);
  const running = await machine.must(['ps', '-ww', '-eo', 'args=']);
  const rpcSecret = (await machine.readText(`${machine.paths.run}/serf/rpc-secret`)).trim();
  const meshKey = (await machine.must(['wg', 'show', 'wg0', 'private-key'])).trim();
  for (const secret of [key, rpcSecret, meshKey]) {
    assert.ok(secret.length >= 43 && !journal.includes(secret), `a secret in the journal of ${machine.name}`);
    assert.ok(!running.includes(secret), `a secret in a command line of ${machine.name}`);
  }
}

/** What a machine may say that gets too little of its processor: here that is the host's fault. */
const SLOWNESS =
  /in time|timed out|result '(timeout|signal)'|status=9\/KILL|not answer|not finished after|loop is stuck/;

const UNSAVED = /last changes were not saved/;

/** Of slurmd, when its way through the mesh comes a moment after the controller. */
const FIRST_TRY = /Unable to contact slurm controller|failed to load configs. Retrying/;

/** Kernels of this machine's containers have the first version of control groups, and these have the second. */
async function takesJobs(machine: Machine, count: number): Promise<void> {
  const options = { timeoutMs: LONG_MS };
  const names = await eventually(
    'a job runs on all machines',
    () => machine.must(['srun', `--nodes=${count}`, 'hostname'], options),
    { deadlineMs: LONG_MS, everyMs: 5_000 },
  );
  assert.equal(new Set(names.trim().split('\n')).size, count, names);
  const greedy = await machine.exec(['srun', '--mem=30', 'perl', '-e', 'my $x = "x" x 200_000_000'], options);
  assert.notEqual(greedy.code, 0);
  assert.match(greedy.stderr, /oom|killed/i);
}

/** It is shorter than the lease, which fits the machine, while a role is held here: it may just have moved. */
async function watchdogFits(machine: Machine): Promise<boolean> {
  const { roles, timers } = await machine.agentStatus();
  const holds = roles?.some(({ here }) => here === 'holding') ?? false;
  const watchdog = await machine.must(['systemctl', 'show', 'node-agent', '--property=WatchdogUSec']);
  const seconds = Number(
    watchdog.trim().replace(/^WatchdogUSec=(?:(\d)min|([\d.]+)s)$/, (_, min, s) => s ?? min * 60),
  );
  const expected = holds ? (timers?.leaseSeconds ?? 0) * 0.6 : 180;
  assert.ok(Math.abs(seconds - expected) < 0.01, `${watchdog.trim()}, ${machine.name} holds: ${holds}`);
  return true;
}
