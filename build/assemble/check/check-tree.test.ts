import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Layer } from '../../../image-layers/layer.ts';
import { BASES } from '../../definition/bases.ts';
import type { Target } from '../../definition/plan.ts';
import { OperatorError } from '../../errors.ts';
import { checkTree } from './check-tree.ts';
import { SLURM_OPTIONS } from './slurm-options.ts';
import { type Listing, treeOf } from './testing/trees.ts';

const base = BASES['debian-13'];
const MODULES = '/usr/lib/modules/6.1-x';
const LIBRARY = '/usr/lib/x86_64-linux-gnu/slurm-wlm/libslurmfull.so';
const SCRIPT = { path: '/usr/lib/s', mode: 0o755, text: '#!/bin/sh\nawk 1\nmodprobe -q fs-quota\n' };
const elf = (names: readonly string[] = []) => `\x7fELF\0${names.join('\0')}\0`;

const SOUND: Listing = {
  '/bin': '-> usr/bin',
  '/lib': '-> usr/lib',
  ...Object.fromEntries(
    ['sh', 'mawk', 'modprobe', 'udevadm', 'wg'].map((name) => [`/usr/bin/${name}`, elf()]),
  ),
  '/usr/local/bin/node-agent': elf(),
  '/usr/bin/awk': '-> /etc/alternatives/awk',
  '/etc/alternatives/awk': '-> ../../bin/mawk',
  ...Object.fromEntries(
    (['shim', 'mokManager', 'grub'] as const).map((part) => [base.secureBoot[part], 'x']),
  ),
  '/usr/lib/grub/i386-pc/boot.img': 'x',
  '/boot/grub/i386-pc/core.img': 'x',
  '/boot/grub/clusteros.cfg':
    'menuentry "a" {\n  linux /vmlinuz ro /no\n  initrd /initrd.img\n}\nif [ -e /vmlinuz.old ]; then\n  linux /vmlinuz.old\n  initrd /initrd.img.old\nfi\n',
  '/vmlinuz': '-> boot/vmlinuz',
  '/boot/vmlinuz': '-> vmlinuz-6.1-x',
  '/boot/vmlinuz-6.1-x': 'x',
  '/initrd.img': 'x',
  [`${MODULES}/modules.builtin`]: ['ext4', 'loop', 'overlay', 'squashfs', 'isofs']
    .map((name) => `kernel/${name}.ko\n`)
    .join(''),
  [`${MODULES}/modules.dep`]: 'kernel/quota_v2.ko.zst:\nkernel/br-filter.ko.xz: kernel/quota_v2.ko.zst\n',
  [`${MODULES}/modules.alias`]: 'alias fs-quota quota_v2\n',
  [`${MODULES}/kernel/quota_v2.ko.zst`]: 'x',
  [`${MODULES}/kernel/br-filter.ko.xz`]: 'x',
  '/usr/bin/sbatch': elf(['libslurmfull.so']),
  [LIBRARY]: elf(SLURM_OPTIONS.sbatch),
  '/usr/bin/squeue': elf(SLURM_OPTIONS.squeue),
};
const LAYER: Layer = {
  ...{ name: 'slurm', summary: '', packages: {}, links: [], units: [], removes: [] },
  files: [SCRIPT],
  programs: ['wg'],
  modules: ['ext4', 'br_filter'],
};

/** The causes that the build prints. */
async function causes(change: Listing, target: Target = 'qcow2', files = [SCRIPT]): Promise<string> {
  try {
    await checkTree(
      { base, target, layers: [LAYER], files },
      { tree: treeOf({ ...SOUND, ...change }), packages: [] },
    );
    return '';
  } catch (error) {
    assert.ok(error instanceof OperatorError && error.code === 'image.broken' && error.fix, String(error));
    return error.evidence ?? 'no cause';
  }
}

test('a sound tree passes for every target', async () => {
  for (const target of ['qcow2', 'docker', 'usb', 'iso'] as const) assert.equal(await causes({}, target), '');
});

const FAULTS: readonly (readonly [string, Listing, RegExp])[] = [
  [
    'links to the kernel only in /boot',
    { '/vmlinuz': null },
    /^the boot menu names \/vmlinuz, which is not in the image; \/boot has vmlinuz, vmlinuz-6.1-x$/,
  ],
  [
    'a link to no kernel',
    { '/boot/vmlinuz-6.1-x': null },
    /names \/vmlinuz, which is a link to \/boot\/vmlinuz-6.1-x, which is not/,
  ],
  ['links in a loop', { '/boot/vmlinuz': '-> /vmlinuz' }, /names \/vmlinuz, which is a link in a loop/],
  ['an empty initramfs', { '/initrd.img': '' }, /names \/initrd.img, which is empty/],
  ['a previous kernel without its initramfs', { '/vmlinuz.old': 'x' }, /names \/initrd.img.old, which/],
  [
    'no loader for BIOS',
    { '/boot/grub/i386-pc/core.img': null },
    /^the boot loader needs \/boot\/grub\/i386-pc\/core.img/,
  ],
  [
    'an alternative that leads nowhere',
    { '/usr/bin/mawk': null },
    /^\/usr\/lib\/s runs awk, which is a link to \/usr\/bin\/mawk, which is not/,
  ],
  [
    'a program that is not executable',
    { '/usr/bin/wg': '-> /initrd.img' },
    /^the layer slurm runs wg, which is not executable$/,
  ],
  [
    'a module that only depmod lists',
    { [`${MODULES}/kernel/br-filter.ko.xz`]: null },
    /^the layer slurm needs the kernel module br_filter, which the kernel 6.1-x lacks$/,
  ],
  [
    'no module for a script to load',
    { [`${MODULES}/kernel/quota_v2.ko.zst`]: null },
    /kernel module fs_quota,/,
  ],
  [
    'an sbatch without an option',
    { [LIBRARY]: elf(SLURM_OPTIONS.sbatch?.map((name) => name.replace('wckey', 'wckeys'))) },
    /^sbatch of SLURM .* lacks --wckey, /,
  ],
  [
    'an squeue without its options',
    { '/usr/bin/squeue': elf() },
    /^squeue of SLURM .* lacks --Format, --all/,
  ],
];

for (const [what, change, expected] of FAULTS)
  test(`a tree with ${what} is refused`, async () => assert.match(await causes(change), expected));

test('all faults are reported at once', async () => {
  const all = await causes({ '/initrd.img': null, '/usr/bin/wg': null, [`${MODULES}/modules.builtin`]: '' });
  assert.equal(all.split('\n').length, 3, all);
});

test('a container needs neither boot files nor modules', async () => {
  assert.equal(await causes({ '/initrd.img': null, [`${MODULES}/modules.dep`]: null }, 'docker'), '');
});

test('a medium also needs the programs, the modules and the order of its installer', async () => {
  const builtIn = { [`${MODULES}/modules.builtin`]: 'kernel/ext4.ko\n' };
  const cycle = {
    '/usr/lib/systemd/system/default.target': '-> multi-user.target',
    '/usr/lib/systemd/system/sysinit.target': '[Unit]\n',
    '/usr/lib/systemd/system/multi-user.target': '[Unit]\nWants=clusteros-seed.service\n',
    '/usr/lib/systemd/system/clusteros-seed.service': '[Unit]\nAfter=multi-user.target\n',
  };
  assert.equal(await causes({ ...builtIn, ...cycle, '/usr/bin/udevadm': null }), '');
  assert.match(await causes(builtIn, 'usb'), /the layer live needs the kernel module squashfs/);
  assert.match(
    await causes({ '/usr/bin/udevadm': null }, 'iso'),
    /installer.service runs \/usr\/bin\/udevadm/,
  );
  assert.match(await causes(cycle, 'usb'), /^the installer has an ordering cycle/);
});

test("what the definition's own files run is not checked, nor what the files that they replace ran", async () => {
  const own = [SCRIPT.path, '/usr/local/bin/own'].map((path) => ({
    ...SCRIPT,
    path,
    text: '#!/bin/sh\nlater\n',
  }));
  assert.equal(await causes({ '/usr/bin/awk': null }, 'qcow2', own), '');
});

test('a script in the place of a program of SLURM is not searched for options', async () => {
  assert.equal(await causes({ '/usr/bin/squeue': '#!/bin/sh\n' }), '');
});
