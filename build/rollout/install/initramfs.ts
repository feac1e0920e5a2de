/**
 * What the live system of the disc gets when kexec starts it: where its squashfs is, the seed, the addresses of the
 * machine, and an SSH server by which the rollout watches. Pure.
 */
import type { SeedFile } from '../../../firstboot/seed.ts';
import { KERNEL_COMMAND_LINES } from '../../assemble/disk/grub-config.ts';
import { initrdArchive } from '../../assemble/live/initrd.ts';
import { sourceFiles } from '../../host.ts';
import { filled, script } from '../script.ts';

/** The initramfs is a ramfs: a tmpfs may take only half of the memory. */
export const COMMAND_LINE = `boot=clusteros-kexec rootfstype=ramfs systemd.gpt_auto=0 ${KERNEL_COMMAND_LINES.screen}`;
export const HOST_KEY = '/etc/ssh/ssh_host_ed25519_key';
export const LIVE_SEED = '/run/clusteros/seed';
/** Only an installer that kexec has started has this folder. */
export const INSTALLER = '/etc/clusteros/kexec';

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
  const steps = all.map(
    ({ place, mask }, index) => `live_step kexec_place ${mask} /kexec/${index} "${place}"`,
  );
  const boot = script('install-boot.sh', { PLACE_FILES: steps.join('\n  ') }).trimStart();
  return initrdArchive(
    [
      { path: 'scripts/clusteros-kexec', mode: 0o644, text: boot },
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
    ...sourceFiles
      .textsBelow(new URL('./files', import.meta.url))
      .map(({ name, text }) => [`/${name}`, filled(text, { USER: user })] as const),
  ];
}
