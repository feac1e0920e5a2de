/** The artifact of the target iso as the source of an installation by kexec: it is sent as it is. */
import { z } from 'zod';
import { INSTALL_FILE } from '../../../agent/node/installer/image-folder.ts';
import { stateOffset } from '../../../agent/node/installer/take-over/room.ts';
import { OperatorError } from '../../errors.ts';
import { COMMAND, run, tryRun } from '../../host.ts';
import type { SentFile } from '../ssh.ts';

/** Bytes of the disc. */
export interface Extent {
  readonly offset: number;
  readonly length: number;
}

export interface Disc {
  readonly file: SentFile;
  readonly parts: Readonly<Record<'kernel' | 'live' | 'system' | 'initrd', Extent>>;
  readonly smallestDisk: number;
  /** Where the state partition starts. */
  readonly stateOffset?: number | undefined;
}

const BLOCK = 2048;

const describedSchema = z.object({
  smallestDisk: z.int(),
  partitions: z.array(z.object({ offset: z.int(), length: z.int() })),
});

/** @throws OperatorError `install.image` */
export async function readDisc(file: SentFile): Promise<Disc> {
  const find = ['-find', '/live', '-type', 'f', '-exec', 'report_lba'];
  const { stdout } = await tryRun(['xorriso', '-indev', `stdio:${file.path}`, ...find]);
  const rows = [...stdout.matchAll(/^File data lba: +0 , +(\d+) , +\d+ , +(\d+) , '\/live\/(.+)'$/gm)];
  const part = (name: string): Extent => {
    const row = rows.find((each) => each[3] === name);
    if (row !== undefined) return { offset: Number(row[1]) * BLOCK, length: Number(row[2]) };
    throw notADisc(file.path);
  };
  const parts = {
    kernel: part('vmlinuz'),
    live: part('live.img'),
    system: part('system.squashfs'),
    initrd: part('initrd.img'),
  };
  const described = await run([
    'unsquashfs',
    '-offset',
    `${parts.system.offset}`,
    '-cat',
    file.path,
    `install/${INSTALL_FILE}`,
  ]);
  const { smallestDisk, partitions } = describedSchema.parse(JSON.parse(described.stdout));
  const root = partitions.at(-1);
  return { file, parts, smallestDisk, stateOffset: root && stateOffset(root) };
}

export function notADisc(file: string): OperatorError {
  return new OperatorError({
    code: 'install.image',
    message: `${file} was not built with --target iso`,
    fix: `build one and pass its .iso: ${COMMAND} image --target iso`,
  });
}
