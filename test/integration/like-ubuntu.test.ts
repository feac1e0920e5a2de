// needs: images, cpu 1.2, memory 1.5 GiB
/** What is known to differ on Ubuntu, on Debian 13 (build/definition/test-profiles.ts), by the ordinary commands. */
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { TEST_PROFILE_VARIABLE } from '../../build/definition/test-profiles.ts';
import { run } from '../../build/host.ts';
import { depth } from '../depth.ts';
import { buildWithCli, cli, TEST_IMAGES } from '../images.ts';
import { blankDisk, installMachine, waitForInstaller } from '../install/machines.ts';
import { disc } from '../install/media.ts';

const LIMIT_MS = 20 * 60_000;

/** Commands for the node, and what each prints. */
type Probes = Readonly<Record<string, string>>;

const ON_24_04: Probes = {
  'test "$(srun hostname)" = "$(hostname)" && echo ran': 'ran',
  'systemctl is-system-running': 'running',
  'grep -o "BOOT_IMAGE=[^ ]*" /proc/cmdline': 'BOOT_IMAGE=/boot/vmlinuz',
  'find / -maxdepth 1 -name "vmlinuz*" -o -name "initrd*" | wc -l': '0',
  'systemctl is-enabled ssh.socket ssh.service | xargs': 'enabled disabled',
  'sudo grep ^%admin /etc/sudoers': '%admin ALL=(ALL) ALL',
  // cloud-init reads them in this order, and the last one wins.
  'grep -h ^datasource_list /etc/cloud/cloud.cfg.d/*.cfg | tail -n 2 | xargs':
    'datasource_list: [NoCloud, ConfigDrive, OVF, None] datasource_list: [NoCloud]',
};

const ON_26_04: Probes = {
  ...ON_24_04,
  'readlink /usr/bin/sudo /usr/bin/sync | xargs': '/usr/bin/sudo-rs /usr/lib/cargo/bin/coreutils/sync',
  'sudo grep ^wg /sys/kernel/security/apparmor/profiles': 'wg (enforce)',
  'sudo wg show all listen-port | wc -l': '1',
};

/** An emulated machine that finds its timers restarts etcd at each step. The one like 26.04 is left to do so. */
const PINNED = 'node:\n  consensus:\n    timers: slowest\n';

test('an image like Ubuntu 24.04 boots, lets SSH in and runs a job', (t) =>
  probe(t, 'like-24.04', ON_24_04, PINNED));

test(
  'an image like Ubuntu 26.04 boots, lets SSH in and runs a job',
  {
    skip: depth('an image with uutils, sudo-rs and an AppArmor profile for wg', 4),
  },
  (t) => probe(t, 'like-26.04', ON_26_04),
);

test('a disc like Ubuntu 26.04 starts the installer', {
  skip: depth('a live medium with BusyBox in its initramfs, and uutils', 6),
}, async (t) => {
  const folder = scratch(t);
  const { image } = await build('like-26.04', 'iso', folder);
  const disks = [disc(image), await blankDisk(folder, { name: 'EMPTY' })];
  const machine = await installMachine({ name: 'like-ubuntu', folder, firmware: 'bios', disks });
  try {
    await waitForInstaller(machine, /EMPTY/);
    assert.match(await machine.guest.must(['cat', '/sys/class/tty/console/active']), /^ttyS0 tty0\b/);
  } finally {
    await machine.dispose();
  }
});

async function probe(t: TestContext, profile: string, probes: Probes, settings = ''): Promise<void> {
  const cwd = scratch(t);
  await run(cli('init'), { cwd });
  appendFileSync(path.join(cwd, 'cluster.yaml'), settings);
  const { image } = await build(profile, 'qcow2', cwd);
  const script = `${Object.keys(probes).join('; ')}; true`;
  const boot = cli('boot', '--image', image, '--run', script);
  const { stdout, stderr } = await run(boot, { cwd, timeoutMs: LIMIT_MS });
  t.diagnostic(stderr);
  assert.deepEqual(stdout.trim().split('\n'), Object.values(probes));
}

function build(profile: string, target: string, cwd: string) {
  return buildWithCli({
    output: path.join(TEST_IMAGES, profile),
    cwd,
    env: { [TEST_PROFILE_VARIABLE]: profile },
    args: ['--base', 'debian-13', '--target', target],
  });
}

function scratch(t: TestContext): string {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-ubuntu-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  // The image is named after its folder: with one name, a run replaces the image of the last.
  const named = path.join(folder, 'like-ubuntu');
  mkdirSync(named);
  return named;
}
