/** The file system that a machine has as its root. */

import type { Plan } from '../definition/plan.ts';
import { humanSize } from '../definition/size.ts';
import { OperatorError } from '../errors.ts';
import type { DiskIdentifiers } from './disk/identifiers.ts';
import { FileSystemFull } from './ext4/allocate.ts';
import { buildExt4 } from './ext4/build.ts';
import type { RootTree } from './root-tree.ts';
import type { DiskImage } from './segments.ts';

const MIB = 1024 * 1024;
/** One group of ext4: a file system grows by whole ones. */
const GROUP = 128 * MIB;
/** From here on ext4 gets a journal of 64 MiB; a disk has more than that anyway. */
const SMALLEST = 2048 * MIB;
/** What is free until the file system has grown to its partition, on its first start. */
const FREE = 256 * MIB;
/** Size of a root in times of what it holds. */
const ROOM = 1.5;

interface RootFileSystemOptions {
  readonly root: RootTree;
  readonly ids: DiskIdentifiers;
  /** Seconds since 1970. */
  readonly epoch: number;
}

/** @param size bytes. @throws FileSystemFull when the system does not fit */
export function rootFileSystem({ root, ids, epoch }: RootFileSystemOptions, size: number): DiskImage {
  const uuid = Buffer.from(ids.rootFileSystem.replaceAll('-', ''), 'hex');
  return buildExt4(root.tree, { size, uuid, label: 'root', epoch });
}

/**
 * The next image may be larger, and its root gets a place of the same size.
 *
 * @throws OperatorError `disk.too-small`
 */
export function assertRoom(root: RootTree, { rootBytes }: Pick<Plan, 'rootBytes'>): void {
  const needed = ROOM * contentBytes(root);
  if (needed <= rootBytes) return;
  throw new OperatorError({
    code: 'disk.too-small',
    message:
      `disk.root is ${humanSize(rootBytes)}, but the system needs ${humanSize(needed)}: its files plus 50% ` +
      'headroom for the next image',
    fix: 'raise disk.root in the definition, and disk.size if necessary',
  });
}

function contentBytes({ tree }: RootTree): number {
  return [...new Set(tree.values())].reduce((sum, { size }) => sum + Math.ceil(size / 4096) * 4096, 0);
}

/** As small as it may be: it grows to its partition when it starts. */
export function smallestRootFileSystem(options: RootFileSystemOptions): DiskImage {
  const data = contentBytes(options.root);
  let size = Math.max(SMALLEST, Math.ceil((data * 1.03 + FREE) / GROUP) * GROUP);
  for (; ; size += GROUP) {
    try {
      return rootFileSystem(options, size);
    } catch (error) {
      // Many small files; but no disk is as large as this.
      if (!(error instanceof FileSystemFull) || size > 4 * data + SMALLEST) throw error;
    }
  }
}
