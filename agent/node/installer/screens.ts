/** What the installer shows on the console, as text of at most 79 columns. Pure. */

import type { Disk } from '../../base/media/disks.ts';
import { bytesText } from '../../base/media/progress.ts';
import { printable, table } from '../../base/terminal/table.ts';
import type { Choice, Judged } from './choose.ts';

const WIDTH = 79;
const SERIAL_WIDTH = 24;

/** The disks, what may not be written to and why. */
export function diskScreen({ judged, chosen }: Choice): string[] {
  if (judged.length === 0) return ['No disk was found.'];
  const lines = table(
    ['', 'DISK', 'SIZE', 'MODEL', 'SERIAL', 'BY'],
    judged.map(({ disk }, index) => [
      `${disk === chosen ? '>' : ' '}${index + 1}`,
      disk.path,
      bytesText(disk.size),
      disk.model?.slice(0, 20),
      disk.serial?.slice(0, SERIAL_WIDTH),
      disk.transport,
    ]),
  );
  const [head = '', ...rest] = lines;
  return [head, ...rest.flatMap((line, index) => [line, ...stateLines(judged[index])])];
}

function stateLines(it: Judged | undefined): string[] {
  if (it === undefined) return [];
  const { otherPaths, serial = '' } = it.disk;
  const said = it.refusals.length > 0 ? it.refusals : it.wipes.map((what) => `WILL BE DESTROYED: ${what}`);
  const also = otherPaths.length > 0 ? [`the same disk as ${otherPaths.join(', ')}`] : [];
  const whole = serial.length > SERIAL_WIDTH ? [`full serial: ${serial}`] : [];
  const kept =
    it.disk.takeOver === undefined
      ? []
      : [`its node ${it.keeps && said.length === 0 ? 'will' : 'can'} be kept`];
  return [...also, ...whole, ...(said.length + kept.length > 0 ? [...said, ...kept] : ['empty'])].flatMap(
    (text) => folded(`     - ${text}`, '       '),
  );
}

/** A choice that was not made, and what to do. */
export function refusalScreen({ reason, fix }: Choice): string[] {
  return [...folded(`Cannot install: ${reason}.`, ''), ...folded(`Fix: ${fix}.`, '')];
}

export function confirmScreen(disk: Disk, wipes: readonly string[], name: string): string[] {
  return [
    ...folded(`${name} will be installed to ${diskText(disk)}.`, ''),
    wipes.length > 0
      ? 'ALL DATA ON THIS DISK WILL BE DESTROYED:'
      : 'The disk is empty. All of it will be used.',
    ...wipes.flatMap((what) => folded(`  - ${what}`, '    ')),
  ];
}

export const KEPT = 'identity, key, cluster data, host keys, accounts, addresses and /home';

export function takeOverScreen(disk: Disk, name: string): string[] {
  const verb = disk.takeOver === 'interrupted' ? 'resume the takeover of' : 'take over';
  return [...folded(`${name} will ${verb} ${diskText(disk)}.`, ''), `Kept: ${KEPT}.`];
}

export function doneScreen(
  disk: Disk,
  seed: { readonly taken: readonly string[]; readonly refused: readonly string[] },
  after: 'reboot' | 'poweroff' | 'wait',
  tookOver = false,
): string[] {
  const next = {
    reboot: 'Rebooting. Remove the stick if the machine boots from it again.',
    poweroff: 'Powering off. Remove the stick before powering on.',
    wait: 'Remove the stick and reboot.',
  };
  return [
    ...folded(`Installed to ${diskText(disk)} and verified.`, ''),
    ...folded(tookOver ? `Kept: ${KEPT}.` : takenText(seed), ''),
    next[after],
  ];
}

function takenText({ taken, refused }: Parameters<typeof doneScreen>[1]): string {
  if (taken.length > 0) return `Taken from the seed: ${taken.join(', ')}.`;
  const seed = refused.length > 0 ? 'Nothing was taken from the seed' : 'There was no seed';
  return `${seed}: the machine waits for one, see docs/guides/install.md.`;
}

/** `/dev/sda (SAMSUNG MZ7, 480 GB, serial S1)` */
export function diskText({ path, model, size, serial }: Disk): string {
  const parts = [model, bytesText(size), serial === undefined ? undefined : `serial ${serial}`];
  return printable(`${path} (${parts.filter((part) => part !== undefined).join(', ')})`);
}

function folded(text: string, indent: string): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of printable(text).split(/(?<=\S) /)) {
    if (line !== '' && line.length + 1 + word.length > WIDTH) {
      lines.push(line);
      line = `${indent}${word}`;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line];
}
