// needs: images, cpu 1.2, memory 4 GiB
/** `rollout install` on a virtual machine that runs Debian and is reached only by SSH. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isUnfinished } from '../../agent/base/media/write.ts';
import { run } from '../../build/host.ts';
import type { FirmwareKind } from '../../qemu/argv.ts';
import { waitUntilBooted } from '../../qemu/booted.ts';
import { step } from '../cluster/step.ts';
import { depth } from '../depth.ts';
import { buildWithCli, TEST_IMAGES, testImage } from '../images.ts';
import { blankDisk, LIVE_LIMIT_MS } from '../install/machines.ts';
import { makeNode, writtenStatus } from '../nodes.ts';
import { operatorDesk } from '../ssh/desk.ts';

/** Without SLURM, which keeps an emulated processor busy and has tests of its own. */
const DEFINITION = `name: kexec
node:
  consensus: {timers: slow}
  roles: {lease: 30}
  workloads: {munge: {enabled: false}, slurm-controller: {enabled: false}, slurm-node: {enabled: false}}
`;

/** Makes a Debian without an agent of our image, with an account and a fixed address. */
const PLAIN = `set -e
systemctl disable --now node-agent.service
rm -rf /usr/local/bin/node-agent /var/lib/clusteros/* /run/clusteros/status.json
useradd --create-home ops
install -D -m 0644 /dev/stdin /home/ops/.ssh/authorized_keys
echo 'ops ALL=(ALL) NOPASSWD:ALL' >/etc/sudoers.d/ops
printf '[Match]\\nType=ether\\n[Network]\\nAddress=10.0.2.15/24\\nGateway=10.0.2.2\\nDNS=10.0.2.3\\n' >/etc/systemd/network/10-fixed.network
sync
`;
const SYSTEM_DISK = 'disk: {path: /dev/vda}, wipe: clusteros-root';
const SLOWLY = { timeoutMs: LIVE_LIMIT_MS };

test('a machine that runs Debian is installed over SSH', {
  skip: depth('an installation by kexec, with its refusals and two power cuts', 25),
}, async (t) => {
  const { at, write, publicKey, rollout, watch } = await operatorDesk(t, DEFINITION);
  const { image } = await testImage('debian-13');
  const args = ['--base', 'debian-13', '--target', 'iso'];
  const { image: iso } = await buildWithCli({ output: TEST_IMAGES, cwd: at('.'), args });
  // No program on the old system knows its data: only the installer reads the disk itself.
  const other = await blankDisk(at('.'), { name: 'SECRET' });
  await run(['dd', 'if=/dev/urandom', `of=${other.file}`, 'bs=4096', 'count=1', 'conv=notrunc']);
  const boot = async (folder: string, firmware: FirmwareKind) => {
    const made = await makeNode({
      ...{ name: 'old', image, folder: at(folder), firmware, memoryMiB: 2560, moreDisks: [other] },
      network: [{ kind: 'user', isolated: true, guestPorts: [22] }],
    });
    t.after(() => made.dispose());
    await made.start();
    await waitUntilBooted(made);
    return made;
  };
  let machine = await boot('first', 'secureboot');
  const list = (more: string) =>
    write(
      'machines.yaml',
      `machines: [{host: 127.0.0.1, port: ${machine.forwarded(22)}, name: one, user: ops, key: id, ${more}}]`,
    );
  const install = async (...flags: string[]) => (await rollout('install', iso, ...flags)).of.one ?? {};
  await machine.guest.must(['sh', '-c', PLAIN], { ...SLOWLY, input: publicKey });

  await step(t, 'under Secure Boot it is refused, and the error names stick and disc', async () => {
    list(SYSTEM_DISK);
    const { error } = await install();
    assert.match(error?.message ?? '', /lockdown under Secure Boot/);
    assert.match(error?.fix ?? '', /a stick or a disc/);
    await machine.powerdown(LIVE_LIMIT_MS);
    machine = await boot('first', 'bios');
  });

  await step(t, 'a disk with data is refused without leave, and --check says what leave erases', async () => {
    list('disk: {path: /dev/vda}');
    const { error } = await install();
    assert.equal(error?.code, 'install.disk', JSON.stringify(error));
    assert.match(error.evidence ?? '', /clusteros-root/);
    list(SYSTEM_DISK);
    assert.match(JSON.stringify(await install('--check')), /"erases":.*vda3/);
  });

  await step(t, 'a power cut before the first write leaves the old system', async () => {
    // The kernel's last line is only a notice.
    await machine.guest.must(['dmesg', '--console-level', 'info'], SLOWLY);
    const from = machine.console.since(0).length;
    const running = install();
    const entered = machine.waitForConsole(/Starting new kernel/, { deadlineMs: 2 * LIVE_LIMIT_MS, from });
    assert.equal(await Promise.race([running, entered.then(() => 'entered')]), 'entered');
    await machine.crash();
    mkdirSync(at('second'));
    copyFileSync(at('first/disk.qcow2'), at('second/disk.qcow2'));
    await machine.start();
    assert.equal((await running).error?.code, 'install.old-system');
    await waitUntilBooted(machine);
  });

  await step(t, 'the installer refuses data that only it can see, and says so here', async () => {
    list('disk: {serial: SECRET}');
    const { error } = await install();
    assert.equal(error?.code, 'install.failed', JSON.stringify(error));
    assert.match(error.evidence ?? '', /holds unknown data/);
  });

  await step(t, 'after Ctrl-C it goes on, and comes back with its name, address and host key', async () => {
    list(SYSTEM_DISK);
    assert.match((await install()).error?.message ?? '', /might choose another disk/);
    list('disk: {serial: clusteros-root}, wipe: clusteros-root');
    const pinned = readFileSync(at('machines.known_hosts'), 'utf8');
    const running = watch('install', iso);
    await running.says(/Writing +\d+ %/);
    running.interrupt();
    assert.equal((await running.ended).exitCode, 130);
    const result = await install();
    assert.equal(result.outcome, 'installed', JSON.stringify(result));
    await waitUntilBooted(machine);
    const { id, name } = await writtenStatus(machine);
    assert.deepEqual([id, name], [result.id, 'one']);
    assert.equal(readFileSync(at('machines.known_hosts'), 'utf8'), pinned);
    assert.match(
      await machine.guest.must(['ip', '-4', '-o', 'address'], SLOWLY),
      /lan0 +inet 10\.0\.2\.15\/24 .*forever/,
    );
  });

  await step(t, 'no file of the seed stays on the root, below the mount of the state', async () => {
    const hidden = 'mount --bind / /mnt && find /mnt/var/lib/clusteros -type f';
    assert.equal(await machine.guest.must(['unshare', '--mount', 'sh', '-c', hidden], SLOWLY), '');
    await machine.guest.must(['test', '-s', '/var/lib/clusteros/seed/meta-data'], SLOWLY);
  });

  await step(t, 'a second run changes nothing; a node from another image needs --reinstall', async () => {
    assert.equal((await install()).outcome, 'unchanged');
    await machine.guest.must(
      ['sed', '-i', '/rollout install/d', '/var/lib/clusteros/seed/meta-data'],
      SLOWLY,
    );
    assert.equal((await install()).error?.code, 'install.node');
    await machine.dispose();
  });

  await step(t, 'a power cut while it writes leaves a disk that is marked as unfinished', async () => {
    machine = await boot('second', 'uefi');
    list(SYSTEM_DISK);
    const running = watch('install', iso);
    await running.says(/Writing +[1-9]\d* %/);
    await machine.crash();
    await running.says(/waiting for it to answer; last seen: Writing/);
    running.interrupt();
    await running.ended;
    await run(['qemu-img', 'dd', 'bs=4096', 'count=1', `if=${at('second/disk.qcow2')}`, `of=${at('start')}`]);
    assert.ok(isUnfinished(readFileSync(at('start'))));
  });
});
