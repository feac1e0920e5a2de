/**
 * What the live system of the disc gets when kexec starts it: where its squashfs is, the seed, the addresses of the
 * machine, and an SSH server by which the rollout watches. Pure.
 */
import type { SeedFile } from '../../../firstboot/seed.ts';
import { AGENT_PATH } from '../../../image-layers/agent/layer.ts';
import { KERNEL_COMMAND_LINES } from '../../assemble/disk/grub-config.ts';
import { initrdArchive } from '../../assemble/live/initrd.ts';

/** The initramfs is a ramfs: a tmpfs may take only half of the memory. */
export const COMMAND_LINE = `boot=clusteros-kexec rootfstype=ramfs systemd.gpt_auto=0 ${KERNEL_COMMAND_LINES.screen}`;
/** In the initramfs: what the machine adds itself. */
export const ADDED = { system: 'kexec/system.squashfs', hostKey: 'kexec/host-key' } as const;
export const HOST_KEY = '/etc/ssh/ssh_host_ed25519_key';
export const LIVE_SEED = '/run/clusteros/seed';
/** Only an installer that kexec has started has this folder. */
export const INSTALLER = '/etc/clusteros/kexec';
export const INSTALLER_LOG = `${INSTALLER}/log`;
export const INSTALLER_UNIT = 'clusteros-installer.service';

export interface Handover {
  readonly seed: readonly SeedFile[];
  /** Texts for systemd-networkd. */
  readonly networks: readonly string[];
  /** The account and its keys, as the node will have them. */
  readonly user: string;
  readonly authorizedKeys: readonly string[];
}

/** It holds the cluster key. */
export function handoverArchive(handover: Handover): Buffer {
  const all = [
    ...liveFiles(handover).map(([path, text]) => ({ place: `$rootmnt${path}`, mask: '022', text })),
    ...handover.seed.map(({ path, text }) => ({ place: `${LIVE_SEED}/${path}`, mask: '077', text })),
  ];
  const script = `. /scripts/clusteros-live
# The loop device keeps the file when the initramfs is emptied.
live_medium() {
  device=/dev/loop0
  live_step live-losetup --read-only $device /${ADDED.system}
}
# klibc has no cp.
kexec_place() (umask "$1" && mkdir -p "\${3%/*}" && cat "$2" >"$3")
mount_bottom() {
  live_step kexec_place 077 /${ADDED.hostKey} "$rootmnt${HOST_KEY}"
${all.map(({ place, mask }, index) => `  live_step kexec_place ${mask} /kexec/${index} "${place}"\n`).join('')}}
`;
  return initrdArchive(
    [
      { path: 'scripts/clusteros-kexec', mode: 0o644, text: script },
      ...all.map(({ text }, index) => ({ path: `kexec/${index}`, mode: 0o600, text })),
    ],
    0,
  );
}

function liveFiles({ networks, user, authorizedKeys }: Handover): (readonly [path: string, text: string])[] {
  return [
    ...networks.map((text, index) => [`/etc/systemd/network/10-kexec-${index}.network`, text] as const),
    // Masked: no volume takes the place of this seed.
    ['/etc/systemd/system/clusteros-seed.service', ''],
    ['/etc/sudoers.d/kexec', `${user} ALL=(ALL) NOPASSWD:ALL\n`],
    [`${INSTALLER}/authorized_keys`, `${authorizedKeys.join('\n')}\n`],
    [
      `${INSTALLER}/sshd_config`,
      `HostKey ${HOST_KEY}\nAuthorizedKeysFile ${INSTALLER}/authorized_keys\nAuthenticationMethods publickey\nAllowUsers ${user}\n`,
    ],
    [
      '/etc/systemd/system/clusteros-installer-ssh.service',
      `[Unit]
Description=SSH server of the installer

[Service]
RuntimeDirectory=sshd
ExecStartPre=-/usr/sbin/useradd --no-user-group --home-dir / --password * ${user}
ExecStart=/usr/sbin/sshd -D -f ${INSTALLER}/sshd_config
`,
    ],
    [
      '/etc/systemd/system/clusteros-installer-log@.service',
      `[Unit]
Description=Show the log of the installer on %I

[Service]
# The machine may have no serial port.
ExecStart=-/usr/bin/tail --lines=+1 -F ${INSTALLER_LOG}
StandardOutput=file:/dev/%I
StandardError=null
`,
    ],
    [
      `/etc/systemd/system/${INSTALLER_UNIT}.d/kexec.conf`,
      `[Unit]
Wants=clusteros-installer-ssh.service clusteros-installer-log@tty1.service clusteros-installer-log@ttyS0.service

[Service]
ExecStart=
ExecStart=${AGENT_PATH} install --host-key ${HOST_KEY}
StandardOutput=truncate:${INSTALLER_LOG}
# After a failure the machine stays here, where it can be reached: its disk may hold no system.
Restart=no
`,
    ],
  ];
}
