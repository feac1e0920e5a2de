/** What Packer starts from. Pure. */
import { base } from '../../image-layers/base/layer.ts';
import type { Layer } from '../../image-layers/layer.ts';
import { network } from '../../image-layers/network/layer.ts';
import type { Plan } from '../definition/plan.ts';

export interface BaseImage {
  /** A URL, or a path that Packer finds from the rendered folder. */
  readonly image: string;
  /** In the words of Packer's `iso_checksum`. */
  readonly checksum: string;
}

/** Where a local base image lies in the rendered folder. */
export const LOCAL_BASE = 'base/base.qcow2';

/**
 * Ubuntu's own cloud image, held to the list of digests that Ubuntu publishes beside it over HTTPS; for Debian an
 * image that the direct engine builds from the first layers (see {@link basePlan}).
 */
export function defaultBaseImage(plan: Plan): BaseImage {
  if (plan.base.distribution === 'debian') return { image: LOCAL_BASE, checksum: 'none' };
  const { suite, release } = plan.base;
  const folder = `https://cloud-images.ubuntu.com/releases/${suite}/release`;
  return {
    image: `${folder}/ubuntu-${release}-server-cloudimg-${plan.arch}.img`,
    checksum: `file:${folder}/SHA256SUMS`,
  };
}

/** What Packer's machine writes belongs to the image, and not to the state of a node. */
const OF_A_NODE = /^clusteros-(state|keep-identity)\./;

const SEPARATE_BOOT_UNIT = 'separate-boot.service';

/** For a test profile: when Packer comes, /boot is a file system of its own, as in Ubuntu's cloud images. */
const SEPARATE_BOOT: Layer = {
  name: 'separate-boot',
  summary: 'a file system for /boot',
  packages: {},
  files: [
    {
      path: `/etc/systemd/system/${SEPARATE_BOOT_UNIT}`,
      mode: 0o644,
      text: `[Service]
Type=oneshot
ExecStart=/usr/sbin/mkfs.ext4 -q -d /boot /var/tmp/boot.ext4 512M
ExecStart=/usr/bin/find /boot -mindepth 1 -delete
ExecStart=/usr/bin/mount -o loop /var/tmp/boot.ext4 /boot
ExecStart=/usr/bin/find /etc/systemd/system -name %n -delete
`,
    },
  ],
  links: [],
  units: [{ unit: SEPARATE_BOOT_UNIT, state: 'enabled', wantedBy: 'multi-user.target' }],
  removes: [],
};

/** The plan of a base image: the layers `base` and `network` of the same distribution, from the same archive. */
export function basePlan(plan: Plan): Plan {
  const { name, testProfile } = plan.base;
  const layers = [base, network, ...(testProfile === undefined ? [] : [SEPARATE_BOOT])];
  const packages = layers.flatMap((layer) => [
    ...(layer.packages.all ?? []),
    ...(layer.packages[name] ?? []),
  ]);
  const ownPackages = testProfile?.cloudPackages ?? [];
  return {
    ...plan,
    name: 'packer-base',
    target: 'qcow2',
    layers,
    packages: [...new Set([...packages, ...ownPackages])].sort(),
    ownPackages,
    files: layers.flatMap((layer) => layer.files).sort((one, other) => (one.path < other.path ? -1 : 1)),
    largeFiles: [],
    links: layers.flatMap((layer) => layer.links),
    units: layers.flatMap((layer) => layer.units).filter(({ unit }) => !OF_A_NODE.test(unit)),
    removes: layers.flatMap((layer) => layer.removes),
    initramfs: 'virtual',
  };
}
