/** The files that start a disk: the boot loaders, and what GRUB's menu names. */
import type { BaseProfile } from '../../definition/bases.ts';
import { type ImageFiles, type TreeFault, whyMissing } from './image-files.ts';

const MENU = '/boot/grub/clusteros.cfg';
const BIOS_LOADER = ['/usr/lib/grub/i386-pc/boot.img', '/boot/grub/i386-pc/core.img'];

export async function bootFaults(image: ImageFiles, { name, secureBoot }: BaseProfile): Promise<TreeFault[]> {
  const lacking = (names: readonly string[]) =>
    [...new Set(names)].filter((file) => image.stat(file)?.kind !== 'file' || image.stat(file)?.size === 0);
  const named = (await menuLines(image)).flatMap(({ files }) => files);
  const there = image.list('/boot').filter((file) => /^(vmlinu|initr)/.test(file));
  return [
    ...lacking([secureBoot.shim, secureBoot.mokManager, secureBoot.grub, ...BIOS_LOADER, MENU]).map(
      (file) => ({
        cause: `the boot loader needs ${file}, which ${whyMissing(image, file)}`,
        fix: `use another base than ${name}, or an earlier base.snapshot; report it with this output`,
      }),
    ),
    ...lacking(named).map((file) => ({
      cause: `the boot menu names ${file}, which ${whyMissing(image, file)}; /boot has ${there.join(', ') || 'no kernel'}`,
      fix: 'remove what changes the kernel or the initramfs from packages: and files: of the definition; without any, report it with this output',
    })),
  ];
}

/** The version of the kernel that the menu starts first, as its folder of modules is named. */
export async function bootedKernel(image: ImageFiles): Promise<string | undefined> {
  const [file] = (await menuLines(image)).find(({ command }) => command === 'linux')?.files ?? [];
  if (file === undefined || image.stat(file) === undefined) return undefined;
  return /\/vmlinu[xz]-([^/]+)$/.exec(image.realPath(file) ?? '')?.[1];
}

/** The lines that load files, without those below `if [ -e FILE ]` for a file that is absent. */
async function menuLines(image: ImageFiles): Promise<{ command: string; files: string[] }[]> {
  const lines = [];
  const conditions: boolean[] = [];
  for (const line of (await image.text(MENU)).split('\n')) {
    const [command = '', ...words] = line.trim().split(/\s+/);
    if (command === 'if') {
      const tested = /^\[ -[efs] (\/\S+) \]/.exec(words.join(' '))?.[1];
      conditions.push(tested === undefined || image.stat(tested) !== undefined);
    } else if (command === 'fi') conditions.pop();
    else if ((command === 'linux' || command === 'initrd') && conditions.every(Boolean)) {
      const files = command === 'linux' ? words.slice(0, 1) : words;
      lines.push({ command, files: files.filter((file) => /^\/[^$]*$/.test(file)) });
    }
  }
  return lines;
}
