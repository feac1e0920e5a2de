import { CLOUD_CONDITIONS, CLOUD_SEED_LINK, USER_DATA_APPLIED } from '../../firstboot/cloud-config.ts';
import { defineLayer } from '../folder.ts';
import type { LayerFile } from '../layer.ts';
import { STATE_TABLE } from './state.ts';

const CLOUD_INIT_UNITS = [
  'cloud-init-main',
  'cloud-init-local',
  'cloud-init',
  'cloud-init-network',
  'cloud-config',
  'cloud-final',
];

/**
 * What any node is: a kernel, a boot chain, name resolution, remote access, and growth on first boot.
 *
 * - 91-clusteros.cfg: the last file has the last word, and Ubuntu's package writes a list of data sources into 90_dpkg.cfg.
 *   Its settings are explained in firstboot/cloud-config.ts.
 * - machine-id is empty and not missing: systemd then makes an id, but does not ask the console for a locale.
 * - dev-ttyS0.device.d: the login there waits for its device, and never comes when a slow machine finds it after the usual 90 s.
 * - resolved.conf.d: DNS resolves names, and no multicast name service listens on the LAN.
 * - .updated: the image is built whole, with nothing to update on first boot (systemd-update-done.service(8)).
 * - ssh.service.d: also where ssh.socket starts sshd, as on Ubuntu, the first connection waits for the host key.
 * - apply-user-data: starting cloud-init costs a first boot more than the kernel does, and our seeds always have the same few
 *   lines (firstboot/templates/user-data.hbs).
 * - new-root is on the root of an image until it has started once to its end.
 * - 10-root-a.conf: on a disk that is not ours, such as Packer's, the root takes all of it. See also state.ts.
 */
export const base = defineLayer(new URL('./files', import.meta.url), {
  name: 'base',
  summary: 'kernel, boot chain, name resolution, SSH and first boot',
  packages: {
    all: [
      'bash-completion',
      'ca-certificates',
      'cloud-init',
      'dbus',
      'e2fsprogs',
      'grub-common',
      'grub-efi-amd64-signed',
      'grub-pc-bin',
      // Also on Ubuntu 26.04, whose own images have dracut: live media and kexec are started by its scripts.
      'initramfs-tools',
      'iproute2',
      'iputils-ping',
      'kmod',
      'less',
      'libnss-myhostname',
      'libnss-resolve',
      'mandoc',
      'mokutil',
      'netbase',
      'nftables',
      'openssh-server',
      'procps',
      'qemu-guest-agent',
      'shim-signed',
      'sudo',
      'systemd-resolved',
      'systemd-sysv',
      'tzdata',
      'udev',
      'zstd',
    ],
    // tzdata-legacy has the old names of time zones, such as US/Eastern, which Debian 12 has in tzdata.
    'debian-13': ['linux-image-amd64', 'systemd-repart', 'tzdata-legacy'],
    'debian-12': ['linux-image-amd64'],
    // The same kernel as linux-image-generic, without its dependency on all firmware: the layer hardware has that.
    'ubuntu-24.04': ['linux-image-virtual', 'tzdata-legacy'],
    'ubuntu-26.04': ['linux-image-virtual', 'systemd-repart', 'tzdata-legacy'],
  },
  // The root, and the volumes of seeds.
  modules: ['ext4', 'isofs', 'vfat'],
  modes: { '/etc/machine-id': 0o444 },
  generated: () => [STATE_TABLE, ...CLOUD_INIT_UNITS.map(onlyWithSeed)],
  links: [
    CLOUD_SEED_LINK,
    { path: '/etc/resolv.conf', target: '../run/systemd/resolve/stub-resolv.conf' },
    { path: '/etc/systemd/system-generators/cloud-init-generator', target: '/dev/null' },
    // Offers SSH over vsock to the hypervisor: unwanted access, and an error without vsock.
    { path: '/etc/systemd/system-generators/systemd-ssh-generator', target: '/dev/null' },
    // Modules that other units load in case they are wanted; who needs one of these has it loaded by its use.
    ...['configfs', 'dm_mod', 'drm', 'fuse', 'loop'].map((name) => ({
      path: `/etc/systemd/system/modprobe@${name}.service`,
      target: '/dev/null',
    })),
    // Questions whose answer is known: no hibernation, no offline update, no TPM to set up.
    ...['hibernate-resume', 'system-update', 'tpm2'].map((name) => ({
      path: `/etc/systemd/system-generators/systemd-${name}-generator`,
      target: '/dev/null',
    })),
    {
      path: '/etc/systemd/system/multi-user.target.wants/cloud-init.target',
      target: '/usr/lib/systemd/system/cloud-init.target',
    },
  ],
  units: [
    { unit: 'clusteros-seed.service', state: 'enabled', wantedBy: 'sysinit.target' },
    { unit: 'clusteros-user-data.service', state: 'enabled', wantedBy: 'sysinit.target' },
    { unit: 'clusteros-fresh-ids.service', state: 'enabled', wantedBy: 'multi-user.target' },
    { unit: 'clusteros-name-node.service', state: 'enabled', wantedBy: 'sysinit.target' },
    { unit: 'clusteros-ssh-host-key.service', state: 'enabled', wantedBy: 'multi-user.target' },
    { unit: 'clusteros-state.service', state: 'enabled', wantedBy: 'local-fs.target' },
    { unit: 'clusteros-keep-identity.service', state: 'enabled', wantedBy: 'multi-user.target' },
    { unit: 'clusteros-keep-identity.path', state: 'enabled', wantedBy: 'multi-user.target' },
    { unit: 'systemd-resolved.service', state: 'enabled', wantedBy: 'sysinit.target' },
    { unit: 'systemd-repart.service', state: 'enabled', wantedBy: 'sysinit.target' },
    // Host keys are ours: one type, made atomically.
    { unit: 'sshd-keygen.service', state: 'masked' },
    { unit: 'cloud-init-hotplugd.socket', state: 'masked' },
    // Nothing may change a node behind the cluster's back.
    { unit: 'apt-daily.timer', state: 'masked' },
    { unit: 'apt-daily-upgrade.timer', state: 'masked' },
    // For who debugs the kernel, and then one mount(8) away.
    { unit: 'sys-kernel-debug.mount', state: 'masked' },
    { unit: 'sys-kernel-tracing.mount', state: 'masked' },
    { unit: 'e2scrub_all.timer', state: 'masked' },
    { unit: 'e2scrub_reap.service', state: 'masked' },
    { unit: 'grub-common.service', state: 'masked' },
  ],
  // The .old links of a first kernel lead to the same kernel; where apt has run in the system itself (Packer), it has
  // left folders of its sandbox's user.
  removes: [
    '/boot/initrd.img.old',
    '/boot/vmlinuz.old',
    '/etc/hostname',
    // Beside it, agetty before util-linux 2.41 ignores /run/issue.d, where the node shows its status.
    '/etc/issue',
    '/etc/motd',
    '/etc/update-motd.d',
    '/vmlinuz.old',
    '/var/cache/apt/archives/partial',
    '/var/lib/apt/lists/partial',
    '/initrd.img.old',
  ],
});

/** Without a seed cloud-init is not even looked at: its generator is masked and its units have a condition. */
function onlyWithSeed(unit: string): LayerFile {
  return {
    path: `/etc/systemd/system/${unit}.service.d/50-clusteros-seed.conf`,
    mode: 0o644,
    text: [
      '[Unit]',
      'After=clusteros-seed.service clusteros-user-data.service',
      ...CLOUD_CONDITIONS.map((path) => `ConditionPathExists=${path}`),
      `ConditionPathExists=!${USER_DATA_APPLIED}`,
      '',
    ].join('\n'),
  };
}
