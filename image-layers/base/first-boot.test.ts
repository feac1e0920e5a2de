import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { CLOUD_CONDITIONS, CLOUD_SEED, FOLLOW_USER_DATA } from '../../firstboot/cloud-config.ts';
import { base } from './layer.ts';

/** A machine's file system in a folder, where the image's own scripts run. */
function machine(t: TestContext) {
  const root = mkdtempSync(path.join(tmpdir(), 'first-boot.'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const at = (place: string) => path.join(root, place);
  const put = (place: string, text: string, mode = 0o600) => {
    mkdirSync(path.dirname(at(place)), { recursive: true });
    writeFileSync(at(place), text, { mode });
  };
  put('run/clusteros/.here', '');
  return {
    at,
    put,
    /** A program of the machine that says this, in the place of the real one. */
    stub: (name: string, text: string) => put(`bin/${name}`, `#!/bin/sh\n${text}\n`, 0o755),
    /** Its folders instead of the real ones; see the scripts. */
    script: (name: string) => {
      const { text } = base.files.find((file) => file.path === `/usr/lib/clusteros/${name}`) ?? {};
      assert.ok(text);
      put(name, text.replaceAll(/(?<![\w/}])\/(run|var|etc)\//g, `${root}/$1/`), 0o755);
      chmodSync(at(name), 0o755);
      return at(name);
    },
    read: (place: string) => (existsSync(at(place)) ? readFileSync(at(place), 'utf8') : undefined),
    seed: (userData: string) => {
      rmSync(at('run/clusteros'), { recursive: true, force: true });
      put('run/clusteros/seed/meta-data', 'instance-id: x\n');
      put('run/clusteros/seed/user-data', userData);
      put('run/clusteros/seed/clusteros/cluster.key', 'secret\n');
    },
  };
}

/** One boot with this seed: what cloud-init would read, or why it was kept from it. */
function boot(it: ReturnType<typeof machine>, userData: string): string | undefined {
  it.seed(userData);
  const { status, stderr } = spawnSync(it.script('admit-user-data'), { encoding: 'utf8' });
  assert.equal(status, 0, stderr);
  assert.equal(stderr, '');
  const taken = it.read(`${CLOUD_SEED}/user-data`);
  const ignored = it.read('run/clusteros/user-data-ignored');
  assert.notEqual(taken === undefined, ignored === undefined, 'either taken, or told why not');
  for (const condition of CLOUD_CONDITIONS) assert.equal(existsSync(it.at(condition)), taken !== undefined);
  return taken;
}

test('a machine applies user-data only from its first seed', (t) => {
  const it = machine(t);
  assert.equal(boot(it, 'first'), 'first');
  assert.equal(boot(it, 'evil'), undefined);
  assert.match(it.read('run/clusteros/user-data-ignored') ?? '', /only the first seed/);
  // The first one is what it was, also after a power cut in the middle of the first boot.
  assert.equal(boot(it, 'first'), 'first');
  assert.equal(existsSync(it.at('run/clusteros/cloud/clusteros')), false, 'the key is not copied');
});

test('a changed network-config or vendor-data counts as another seed', (t) => {
  for (const name of ['network-config', 'vendor-data', 'meta-data']) {
    const it = machine(t);
    boot(it, 'first');
    it.seed('first');
    it.put(`run/clusteros/seed/${name}`, 'other');
    execFileSync(it.script('admit-user-data'));
    assert.equal(it.read(`${CLOUD_SEED}/user-data`), undefined, name);
  }
});

test('a cluster member without an earlier seed ignores user-data, a new machine does not', (t) => {
  const it = machine(t);
  it.put('etc/ssh/ssh_host_ed25519_key', 'x');
  assert.equal(boot(it, 'late'), 'late', 'without a key nobody owns it yet');
  const owned = machine(t);
  owned.put('etc/ssh/ssh_host_ed25519_key', 'x');
  owned.put('var/lib/clusteros/cluster.key', 'x');
  assert.equal(boot(owned, 'evil'), undefined);
  const installed = machine(t);
  installed.put('var/lib/clusteros/cluster.key', 'x');
  assert.equal(boot(installed, 'moved'), 'moved', 'the installer leaves the key before the first start');
});

test('with user_data: always, later seeds may change user-data', (t) => {
  const it = machine(t);
  it.put(FOLLOW_USER_DATA, '');
  assert.equal(boot(it, 'first'), 'first');
  assert.equal(boot(it, 'second'), 'second');
});

test('cloud-init reads the checked copy, which does not change until the next boot', (t) => {
  const it = machine(t);
  boot(it, 'first');
  it.put('run/clusteros/seed/user-data', 'exchanged');
  execFileSync(it.script('admit-user-data'));
  assert.equal(it.read(`${CLOUD_SEED}/user-data`), 'first');
});

test('user-data is read in any encoding and with upper or lower case names', (t) => {
  const text = '#cloud-config\nusers: [{name: j\u00f6rg}]\n';
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  for (const bytes of [
    Buffer.from(text),
    Buffer.from(`\ufeff${text}`),
    utf16,
    utf16.subarray(2),
    Buffer.from(utf16).swap16(),
    Buffer.from(utf16.subarray(2)).swap16(),
  ]) {
    const it = machine(t);
    it.seed('');
    rmSync(it.at('run/clusteros/seed/user-data'));
    writeFileSync(it.at('run/clusteros/seed/USER-DATA'), bytes);
    const { status, stderr } = spawnSync(it.script('admit-user-data'), { encoding: 'utf8' });
    assert.deepEqual([status, stderr], [0, '']);
    assert.equal(it.read(`${CLOUD_SEED}/user-data`), text);
  }
  const odd = machine(t);
  odd.seed('x');
  writeFileSync(odd.at('run/clusteros/seed/user-data'), Buffer.of(0xff, 0xfe, 0x00, 0xd8));
  spawnSync(odd.script('admit-user-data'), { encoding: 'utf8' });
  assert.equal(
    existsSync(odd.at(`${CLOUD_SEED}/user-data`)),
    true,
    'what cannot be read is left for cloud-init to tell',
  );
});

/** A machine with these volumes, where mount(8) and findmnt(8) only say what they were asked. */
function withVolumes(t: TestContext, volumes: readonly { fstype: string; label: string; probed?: string }[]) {
  const it = machine(t);
  const lines = volumes.map(({ fstype, label }, index) => `/dev/sd${index} ${fstype} ${label}`);
  it.stub(
    'lsblk',
    `case "$*" in *FSTYPE*) printf '%s\\n' ${lines.map((line) => `'${line}'`).join(' ')} ;; esac`,
  );
  const probes = volumes.map(({ fstype, probed = fstype }, index) => `*/dev/sd${index}) echo ${probed} ;;`);
  it.stub('blkid', `case "$*" in ${probes.join(' ')} esac`);
  it.stub('mount', 'echo "$*"');
  for (const name of ['findmnt', 'udevadm']) it.stub(name, ':');
  const env = { PATH: `${it.at('bin')}:/usr/bin:/bin` };
  return spawnSync(it.script('mount-seed'), { env, encoding: 'utf8' });
}

test('a seed is mounted as FAT or ISO 9660, read-only and noexec', (t) => {
  const vfat = withVolumes(t, [{ fstype: 'vfat', label: 'CIDATA' }]);
  assert.match(
    vfat.stdout,
    /^-t vfat -o ro,nosuid,nodev,noexec,umask=0077 \/dev\/sd0 \S+\/run\/clusteros\/seed\n$/,
  );
  const iso = withVolumes(t, [{ fstype: 'iso9660', label: 'cidata' }]);
  assert.match(iso.stdout, /^-t iso9660 -o ro,nosuid,nodev,noexec,mode=0400,dmode=0500 \/dev\/sd0 /);
});

test('a volume with another file system is ignored and does not hide a seed', (t) => {
  for (const fstype of ['ext4', 'xfs', 'btrfs', 'ntfs', 'squashfs', 'udf']) {
    const alone = withVolumes(t, [{ fstype, label: 'CIDATA' }]);
    assert.deepEqual([alone.status, alone.stdout], [0, ''], fstype);
    const beside = withVolumes(t, [
      { fstype, label: 'CIDATA' },
      { fstype: 'vfat', label: 'CIDATA' },
    ]);
    assert.match(beside.stdout, /^-t vfat .* \/dev\/sd1 /, fstype);
  }
  const changed = withVolumes(t, [{ fstype: 'vfat', label: 'CIDATA', probed: 'ext4' }]);
  assert.deepEqual([changed.status, changed.stdout], [1, '']);
  assert.match(changed.stderr, /holds ext4; expected FAT or ISO 9660/);
});

/** mount-seed on a machine whose volumes hold these files. A volume that is called late appears while udev settles. */
function seedAmong(
  t: TestContext,
  volumes: Readonly<Record<string, string>>,
  prepare?: (it: Machine) => void,
) {
  const it = machine(t);
  for (const [name, file] of Object.entries(volumes)) it.put(`volumes/${name}/${file}`, name);
  const lines = (names: string[]) => names.map((name) => `/dev/${name} vfat CIDATA\n`).join('');
  it.put('all', lines(Object.keys(volumes)));
  it.put('seen', lines(Object.keys(volumes).filter((name) => name !== 'late')));
  it.put('mountinfo', '');
  it.stub('lsblk', `case "$*" in *FSTYPE*) cat ${it.at('seen')} ;; esac`);
  it.stub('udevadm', `case "$*" in *exit-if*) ;; *) cp ${it.at('all')} ${it.at('seen')} ;; esac`);
  it.stub('blkid', 'echo vfat');
  it.stub('umount', 'rm -r "$1"/*');
  it.stub(
    'mount',
    `rm -rf "$6"/*; cp -r ${it.at('volumes')}/\${5##*/}/* "$6"; echo "1 1 0:0 / $6 ro - vfat $5 ro" >>${it.at('mountinfo')}`,
  );
  prepare?.(it);
  const script = it.script('mount-seed');
  writeFileSync(script, readFileSync(script, 'utf8').replace('/proc/self/mountinfo', it.at('mountinfo')));
  // udev starts it again for each volume.
  for (const _ of [1, 2])
    execFileSync(script, { env: { PATH: `${it.at('bin')}:/usr/bin:/bin` }, stdio: 'pipe' });
  const mounts = [...(it.read('mountinfo') ?? '').matchAll(/\/seed ro - vfat \/dev\/(\w+)/g)];
  return { mounts: mounts.map(([, name]) => name).join(), notice: it.read('run/clusteros/seeds-ignored') };
}

type Machine = ReturnType<typeof machine>;

test("the seed with a key or token wins over a hypervisor's drive in any order, with a notice", (t) => {
  for (const ours of ['clusteros/cluster.key', 'CLUSTEROS/CLUSTER.TOKEN', 'clusteros/node.yaml']) {
    for (const volumes of [
      { sr0: 'user-data', vdb: ours },
      { vdb: ours, sr0: 'user-data' },
    ]) {
      const { mounts, notice } = seedAmong(t, volumes);
      assert.equal(mounts, 'vdb');
      assert.match(notice ?? '', /\/dev\/vdb is the seed, and nothing is read from \/dev\/sr0;/);
    }
  }
  assert.equal(seedAmong(t, { sda: 'clusteros/node.yaml', sdb: 'clusteros/cluster.key' }).mounts, 'sdb');
  assert.equal(seedAmong(t, { sda: 'clusteros/cluster.key', sdb: 'clusteros/cluster.key' }).mounts, 'sda');
  assert.deepEqual(seedAmong(t, { sr0: 'user-data' }), { mounts: 'sr0', notice: undefined });
});

test("a seed on a slow drive replaces a hypervisor's drive", (t) => {
  assert.equal(seedAmong(t, { sr0: 'user-data', late: 'clusteros/cluster.key' }).mounts, 'sr0,late');
});

test("another drive overrides the live medium's seed, but a hypervisor's does not hide its key", (t) => {
  const live = (it: Machine) => it.put('run/clusteros/live/medium.env', 'MEDIUM=/dev/sda\n');
  const among = (sda: string, sr0: string) => seedAmong(t, { sda, sr0 }, live);
  assert.deepEqual(among('clusteros/node.yaml', 'user-data'), { mounts: 'sr0', notice: undefined });
  assert.equal(among('clusteros/cluster.key', 'clusteros/install.yaml').mounts, 'sr0');
  assert.equal(among('clusteros/cluster.key', 'user-data').mounts, 'sda');
});

test("a hypervisor's drive that hides the seed of the installation is reported", (t) => {
  const { notice } = seedAmong(t, { sr0: 'user-data' }, (it) =>
    it.put('var/lib/clusteros/seed/user-data', ''),
  );
  assert.match(notice ?? '', /sr0 .* hides the seed of the installation/);
});
