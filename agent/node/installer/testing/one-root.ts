/** A small stand-in for a disk of a539aac: its partitions, and the files of a node. It boots nothing. */
import { execFileSync } from 'node:child_process';
import * as path from 'node:path';
import type { Loop } from './system.ts';

const TABLE = 'label: gpt\nstart=1MiB,size=1MiB,name=bios-boot\nsize=16MiB,name=esp\nname=root\n';
const FILL = path.join(import.meta.dirname, '../../../../test/install/one-root-files.sh');

interface Part {
  readonly name: string;
  readonly offset: number;
  readonly length: number;
}

export function makeOneRoot(disk: Loop): void {
  execFileSync('sfdisk', ['--quiet', '--no-reread', '--no-tell-kernel', disk.path], { input: TABLE });
  onPartition(disk, 3, (device) => execFileSync('mkfs.ext4', ['-q', '-b', '4096', device]));
  inPartition(disk, 3, `. "${FILL}"`, 'rw');
}

export function partitionsOf(disk: Loop): Part[] {
  const { partitiontable: table } = JSON.parse(
    execFileSync('sfdisk', ['--json', disk.path], { encoding: 'utf8' }),
  );
  return table.partitions.map(({ name, start, size }: { name: string; start: number; size: number }) => ({
    name,
    offset: start * table.sectorsize,
    length: size * table.sectorsize,
  }));
}

/** Runs a script in a partition, which must pass e2fsck. @returns stdout */
export function inPartition(disk: Loop, number: number, script: string, access = 'ro'): string {
  const whole = `e2fsck -fn "$0" >&2; mount -o ${access} "$0" /mnt; cd /mnt; ${script}; cd /; umount /mnt`;
  return onPartition(disk, number, (device) =>
    execFileSync('unshare', ['--mount', 'sh', '-ec', whole, device], { encoding: 'utf8', stdio: 'pipe' }),
  );
}

function onPartition<T>(disk: Loop, number: number, work: (device: string) => T): T {
  const part = partitionsOf(disk)[number - 1];
  const range = [`--offset=${part?.offset}`, `--sizelimit=${part?.length}`];
  const device = execFileSync('losetup', ['--find', '--show', ...range, disk.path], {
    encoding: 'utf8',
  }).trim();
  try {
    return work(device);
  } finally {
    execFileSync('losetup', ['--detach', device]);
  }
}
