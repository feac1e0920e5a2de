/**
 * GRUB's configuration. The kernel's links are kept by the package linux-base, also by upgrades.
 *
 * It contains no id: GRUB continues with the disk that it was loaded from, and passes the kernel the UUID that it
 * reads there. So ids may change at any moment, and two disks with the same image each start their own system.
 */
import type { BaseProfile } from '../../definition/bases.ts';

interface GrubOptions {
  readonly title: string;
  readonly kernelLinks: BaseProfile['kernelLinks'];
  readonly console: keyof typeof KERNEL_COMMAND_LINES;
}

/**
 * The kernel, the login and the installer use both consoles. The last one is /dev/console: the initramfs and systemd
 * report failures only there. A real machine may have no serial port, and a virtual one no screen.
 */
export const KERNEL_COMMAND_LINES = {
  serial: 'console=tty0 console=ttyS0,115200 quiet systemd.show_status=auto',
  screen: 'console=ttyS0,115200 console=tty0 quiet systemd.show_status=auto',
} as const;

/** The menu, on the root file system; update-grub does not touch it, for it writes grub.cfg only. */
export function grubMenu({ title, kernelLinks, console }: GrubOptions): string {
  const entry = (name: string, suffix: string, on = console) => `menuentry "${name}" {
  probe --set=uuid --fs-uuid $root
  linux ${kernelLinks}vmlinuz${suffix} root=UUID=$uuid ro ${KERNEL_COMMAND_LINES[on]}
  initrd ${kernelLinks}initrd.img${suffix}
}
`;
  const serial = console === 'serial' ? '' : entry(`${title} (serial console)`, '', 'serial');
  return `# Cluster-OS. Change it freely: nothing writes it again.
set timeout=1
set default=0
if [ "$grub_platform" = "pc" ]; then
  serial --unit=0 --speed=115200
  terminal_input console serial
  terminal_output console serial
fi

${entry(title, '')}${serial}
if [ -e ${kernelLinks}vmlinuz.old ]; then
${entry(`${title} (previous kernel)`, '.old')}fi
`;
}

/**
 * The stub beside the signed GRUB, which has its own folder on the EFI system partition built in. The root file system
 * is the third partition of the same disk.
 */
export const GRUB_STUB = `regexp --set=1:disk '^([^,]+),' $root
set root=$disk,gpt3
set prefix=($root)/boot/grub
configfile $prefix/clusteros.cfg
`;
