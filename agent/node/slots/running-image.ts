import * as path from 'node:path';
import { files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import { readImageRecord } from '../status/image-record.ts';

export interface RunningImage {
  readonly id: string;
  /** The id, for an image that names no build. */
  readonly build: string;
  readonly epoch: number | undefined;
  /** Why this machine takes no bundles, and what it takes instead. */
  readonly withoutSlots: string | undefined;
}

export async function runningImage(paths: Pick<Paths, 'imageRecord' | 'run'>): Promise<RunningImage> {
  const { id = 'unknown', build = id, epoch, adopted } = (await readImageRecord(paths.imageRecord)) ?? {};
  // Where mount-state mounts the partition behind the slots.
  const hasSlots = (await files.look(path.join(paths.run, 'state'))) !== undefined;
  const instead = adopted
    ? 'it is adopted, and is updated by clusteros-build rollout adopt'
    : 'it has no second slot: containers take clusteros-build cluster upgrade, and disks with one root the installer';
  return { id, build, epoch, withoutSlots: hasSlots ? undefined : instead };
}
