// needs: images, cpu 1.4, memory 4 GiB
/** A disk that a539aac has booted from gets today's system, and starts as the node that it was. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { run } from '../../build/host.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import type { Machine } from '../../qemu/machine.ts';
import { depth } from '../depth.ts';
import { buildWithCli, TEST_IMAGES } from '../images.ts';
import { LIVE_LIMIT_MS } from '../install/machines.ts';
import { disc, seedVolume } from '../install/media.ts';
import { factsOf, machineOn, oneRootNode } from '../install/one-root.ts';
import { operatorDesk } from '../ssh/desk.ts';
import { shell, slotOf, untilUpgrade } from '../upgrade/lab.ts';

/** Another name than the node's cluster has. Without SLURM, which keeps an emulated processor busy. */
const DEFINITION = `name: take-over
node:
  workloads: {munge: {enabled: false}, slurm-controller: {enabled: false}, slurm-node: {enabled: false}}
`;
const SLOWLY = { deadlineMs: LIVE_LIMIT_MS, timeoutMs: LIVE_LIMIT_MS };

async function prepare(t: TestContext) {
  const desk = await operatorDesk(t, DEFINITION);
  const old = await oneRootNode();
  const args = ['--base', 'debian-13', '--target', 'iso'];
  const { image: iso } = await buildWithCli({ output: TEST_IMAGES, cwd: desk.at('.'), args });
  await run(['cp', '--sparse=always', old.disk, desk.at('disk.raw')]);
  const start = async (more?: Parameters<typeof machineOn>[1]): Promise<Machine> => {
    const machine = await machineOn(desk.at('disk.raw'), more);
    t.after(() => machine.dispose());
    await machine.start();
    return machine;
  };
  return { ...desk, old, iso, start };
}

async function assertSameNode(machine: Machine, facts: unknown): Promise<void> {
  await machine.waitForConsole(/restarting as the node that it was|old login:/, SLOWLY);
  await waitUntilBooted(machine);
  assert.deepEqual(await factsOf(machine), facts);
  const home = await machine.guest.must(['findmnt', '--noheadings', '--output=SOURCE,SIZE', '/home'], SLOWLY);
  assert.match(home, /vda5\[\/home\] +13\.\dG/);
}

test('the installer takes over a disk of a539aac, across a power cut', {
  skip: depth('a disk with one root, taken over from a disc', 12),
}, async (t) => {
  const { at, old, iso, start } = await prepare(t);
  const settings = 'unattended: true\ntake_over: true\nafter: wait\n';
  const seed = await seedVolume(at('.'), { 'clusteros/install.yaml': settings });
  for (const goal of [/Moving data +[3-9]\d %/, /resume the takeover.*and reboot/s]) {
    const live = await start({ seed, medium: disc(iso) });
    await live.waitForConsole(new RegExp(`${goal.source}|start over`, 's'), SLOWLY);
    assert.match(live.console.since(0), goal);
    await live.crash();
  }
  await assertSameNode(await start(), old.facts);
});

test('rollout install takes over a running node of a539aac, which then takes a bundle', {
  skip: depth('a disk with one root, taken over by kexec and upgraded', 30),
}, async (t) => {
  const { at, write, rollout, old, iso, start } = await prepare(t);
  const machine = await start({ seed: old.seed });
  await waitUntilBooted(machine);
  const login = `host: 127.0.0.1, port: ${machine.forwarded(22)}, user: clusteros, key: "${old.key}"`;
  write('machines.yaml', `machines: [{${login}, name: one, wipe: all}]`);
  const install = async (...flags: string[]) => (await rollout('install', iso, ...flags)).of.one ?? {};
  assert.match((await install()).error?.fix ?? '', /--take-over/);
  const result = await install('--take-over');
  assert.equal(result.outcome, 'installed', JSON.stringify(result));
  await assertSameNode(machine, old.facts);
  assert.equal((await install('--take-over')).outcome, 'unchanged');

  write('cluster.yaml', `${DEFINITION}files: [{path: /etc/new, text: new}]`);
  const args = ['--base', 'debian-13', '--target', 'upgrade'];
  const { image: bundle } = await buildWithCli({ output: at('dist'), cwd: at('.'), args });
  const { exitCode, stdout } = await rollout('upgrade', bundle);
  assert.equal(exitCode, 0, stdout);
  await untilUpgrade(machine, /upgrade to \w+ is done$/);
  assert.deepEqual([await slotOf(machine), await shell(machine, 'cat /etc/new')], ['4', 'new']);
  assert.deepEqual(await factsOf(machine), old.facts);
});
