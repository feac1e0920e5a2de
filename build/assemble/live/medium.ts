/** What starts the live system: the files that GRUB reads, the same on a stick and on a disc. */
import * as path from 'node:path';
import { files } from '../../host.ts';
import { KERNEL_COMMAND_LINES } from '../disk/grub-config.ts';
import type { FatFile } from '../fat/build.ts';
import type { AssembleOptions } from '../options.ts';
import { imageOf } from '../segments.ts';
import { initrdArchive } from './initrd.ts';

/** How the initramfs finds the medium: `PARTUUID=...` or `LABEL=...`. */
type MediumName = `PARTUUID=${string}` | `LABEL=${string}`;

export const GRUB_MENU = 'boot/grub/clusteros.cfg';

/** The menu, kernel and initramfs, by their paths from the root of the medium. */
export async function mediumFiles(
  { root, plan, epoch }: Pick<AssembleOptions, 'root' | 'plan' | 'epoch'>,
  name: MediumName,
): Promise<FatFile[]> {
  const script = await files.readText(path.join(import.meta.dirname, 'live-boot.sh'));
  const archive = initrdArchive([{ path: 'scripts/clusteros-live', mode: 0o644, text: script }], epoch);
  return [
    { path: GRUB_MENU, content: imageOf(Buffer.from(liveMenu(name, `Cluster-OS (${plan.base.name})`))) },
    { path: 'live/vmlinuz', content: root.file(`${plan.base.kernelLinks}vmlinuz`) },
    { path: 'live/initrd.img', content: root.file(`${plan.base.kernelLinks}initrd.img`) },
    { path: 'live/live.img', content: imageOf(archive) },
  ];
}

/** GRUB's root is the file system with the menu by then. */
export function liveMenu(name: MediumName, title: string): string {
  const entry = (what: string, more: string) => `menuentry "${what}" {
  linux /live/vmlinuz boot=clusteros-live clusteros.live=${name} systemd.gpt_auto=0 ${more}
  initrd /live/live.img /live/initrd.img
}
`;
  const { screen, serial } = KERNEL_COMMAND_LINES;
  const verbose = (line: string) => line.replace('quiet ', '').replace('show_status=auto', 'show_status=1');
  return `set timeout=3
set default=0
if [ "$grub_platform" = "pc" ]; then
  serial --unit=0 --speed=115200
  terminal_input console serial
  terminal_output console serial
fi

${entry(`Install ${title}`, screen)}
${entry(`Install ${title}, and show how it starts`, verbose(screen))}
${entry(`Install ${title}, and show how it starts on the serial console`, verbose(serial))}`;
}
