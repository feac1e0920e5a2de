/** Several paths to one disk: an array with two cables appears as two disks. Pure. */
import type { Disk } from './disks.ts';

/** Disks of these kinds have one path; what two of them say alike is a maker's carelessness. */
const ONE_PATH = ['usb', 'mmc', 'sata', 'ata'];
/** These may have several, but then they have a WWN. */
const ONLY_BY_WWN = ['nvme', 'virtio'];

/** Each disk once, by its first path, with all other names that it has here. */
export function onePathEach(disks: readonly Disk[]): Disk[] {
  const found: Disk[] = [];
  for (const disk of disks) {
    const at = found.findIndex((other) => isSameDisk(other, disk));
    const first = found[at];
    if (first === undefined) found.push(disk);
    else
      found[at] = {
        ...first,
        otherPaths: [...first.otherPaths, disk.path],
        uses: [...new Set([...first.uses, ...disk.uses])],
        labels: [...new Set([...first.labels, ...disk.labels])],
        members: [...new Set([...first.members, ...disk.members])],
        readOnly: first.readOnly || disk.readOnly,
      };
  }
  return found;
}

/**
 * The same WWN, or the same serial where one of them has none. Both must be as large as each other, of one model, and
 * hold the same: what differs in anything is another disk.
 */
function isSameDisk(one: Disk, other: Disk): boolean {
  if (one.size !== other.size || one.model !== other.model) return false;
  // What is on a disk that is in use was not looked at.
  const looked = one.uses.length === 0 && other.uses.length === 0;
  if (looked && kindsOn(one) !== kindsOn(other)) return false;
  if ([one, other].some(({ transport = '' }) => ONE_PATH.includes(transport))) return false;
  if (one.serial !== undefined && other.serial !== undefined && !isSerialOf(one, other.serial)) return false;
  if (one.wwn !== undefined && other.wwn !== undefined) return one.wwn === other.wwn;
  if (one.serial === undefined || other.serial === undefined) return false;
  return one.model !== undefined && !ONLY_BY_WWN.includes(one.transport ?? '');
}

/** Without the kernel's names, which differ. */
function kindsOn({ name, contents }: Disk): string {
  return contents.map((what) => what.replaceAll(name, '')).join();
}

/** Whether somebody who said this means the disk: by its serial, or by its WWN. */
export function isIdOf(disk: Pick<Disk, 'serial' | 'wwn'>, said: string): boolean {
  return (
    isSerialOf(disk, said) || (disk.wwn !== undefined && plain(disk.wwn) === plain(said).replace(/^wwn-/, ''))
  );
}

/** Whether this serial or WWN names one of these disks, and no second one. */
export function namesOne(disks: readonly Disk[], id: string | undefined): id is string {
  return id !== undefined && disks.filter((disk) => isIdOf(disk, id)).length === 1;
}

/**
 * The other disks that a link of /dev/disk/by-id fits as well: udev builds it from the WWN, or from model and serial,
 * and points it at whichever of them came last.
 */
export function twinsByLink(link: string, disk: Disk, disks: readonly Disk[]): Disk[] {
  if (!link.startsWith('/dev/disk/by-id/')) return [];
  const isByWwn = /^wwn-|^nvme-eui\.|^scsi-3/.test(link.slice('/dev/disk/by-id/'.length));
  return disks.filter((other) => {
    if (other.path === disk.path) return false;
    if (isByWwn) return disk.wwn !== undefined && other.wwn === disk.wwn;
    // The namespaces of one NVMe drive share its serial, and have a link each.
    const drive = ({ name }: Disk) => /^nvme\d+/.exec(name)?.[0] ?? name;
    return other.model === disk.model && other.serial === disk.serial && drive(other) !== drive(disk);
  });
}

function isSerialOf({ serial }: Pick<Disk, 'serial'>, said: string): boolean {
  return serial !== undefined && plain(serial) === plain(said);
}

/** People type serials from labels, whose letters are large; lsblk often has them small. */
function plain(text: string): string {
  return text.trim().replace(/\s+/g, ' ').toLowerCase();
}
