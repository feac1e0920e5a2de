/** The programs of an installation: for the old system, for the installer and for the node. Pure. */

import type { RemoteProgram } from '../remote-program.ts';
import { script } from '../script.ts';
import type { Disc, Extent } from './disc.ts';
import { COMMAND_LINE } from './initramfs.ts';

/** Begins a line of the seed's meta-data, which the node keeps: the digest of what it was installed from. */
export const MARK = '# rollout install: ';

export const WATCHING: RemoteProgram = { script: script('install-watch.sh'), whenAlone: 'end' };

/** @param diskPath of the rule for the disk, if it has one @param takeOverBy also measure the root */
export function looking(diskPath = '', takeOverBy?: Disc): RemoteProgram {
  return {
    script: script('install-look.sh'),
    args: [diskPath, takeOverBy?.file.sha256 ?? ''],
    whenAlone: 'end',
  };
}

/** Until its last line it leaves the machine as it is. @param archive see initramfs.ts */
export function entering(
  { file, parts: { kernel, live, system, initrd } }: Disc,
  archive: Buffer,
): RemoteProgram {
  const word = ({ offset, length }: Extent) => `${offset}+${length}`;
  return {
    script: script('install-enter.sh'),
    args: [file.sha256, COMMAND_LINE, ...[kernel, live, system, initrd].map(word)],
    input: archive.toString('base64'),
    whenAlone: 'finish',
  };
}

/** For an installer that has failed. @param settings the text of install.yaml */
export function retrying(settings: string): RemoteProgram {
  return { script: script('install-retry.sh'), input: settings, whenAlone: 'finish' };
}
