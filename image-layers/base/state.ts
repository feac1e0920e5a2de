/**
 * What outlives an image. A disk has two places for a root file system and a partition for the node's state; an image
 * brings one root, and the first start makes the rest (repart.d(5)). Part of the layer `base`.
 */
import * as path from 'node:path';
import type { LayerFile } from '../layer.ts';

/** Where the node agent and its engines keep all they have; a container's only volume. */
export const AGENT_STATE = '/var/lib/clusteros';

/** Folders of the state partition, each mounted over its place on the root. Their last names differ. */
export const KEPT_FOLDERS: readonly string[] = [
  AGENT_STATE,
  // The accounts of the cluster.
  '/etc/userdb',
  '/home',
  // What cloud-init has already done, and the seed that did it.
  '/var/lib/cloud',
  '/var/lib/rancher',
  '/var/log/journal',
  // Scripts and credentials of running jobs.
  '/var/spool/slurmd',
];

/** Where the state partition itself is mounted, for root only. */
export const STATE_MOUNT = '/run/clusteros/state';

/** For mount(8): the folders and their places. */
export const STATE_TABLE: LayerFile = {
  path: '/usr/lib/clusteros/state.fstab',
  mode: 0o644,
  text: KEPT_FOLDERS.map((place) => `${STATE_MOUNT}/${path.basename(place)} ${place} none bind\n`).join(''),
};

const MIB = 1024 ** 2;
/** The smallest state partition: the usual etcd, a journal and some jobs. */
const SMALLEST_STATE = 1024 * MIB;
/** What starts the machine, before the roots, and the backup of the partition table behind everything. */
const BESIDES = 67 * MIB;

/** Bytes of the smallest disk for two roots of this size. */
export function smallestDisk(rootBytes: number): number {
  return BESIDES + 2 * rootBytes + SMALLEST_STATE;
}

/** How the first start divides the rest of our disks. @param rootBytes of each of the two places for a root */
export function repartFiles(rootBytes: number): LayerFile[] {
  const root = (place: string) =>
    `[Partition]\nType=root\nLabel=root-${place}\nSizeMinBytes=${rootBytes}\nSizeMaxBytes=${rootBytes}\n`;
  const state = `[Partition]\nType=linux-generic\nLabel=state\nFormat=ext4\nSizeMinBytes=${SMALLEST_STATE}\n`;
  return [
    { path: '/etc/repart.d/10-root-a.conf', mode: 0o644, text: root('a') },
    { path: '/etc/repart.d/20-root-b.conf', mode: 0o644, text: root('b') },
    { path: '/etc/repart.d/30-state.conf', mode: 0o644, text: state },
  ];
}
