/** Which packages make NVIDIA's driver of a branch on a base. Pure. */
import type { BaseName } from '../../image-layers/layer.ts';
import { OperatorError } from '../errors.ts';
import type { BaseProfile } from './bases.ts';
import type { Definition } from './definition.ts';
import type { NvidiaDriver } from './plan.ts';

interface Driver {
  readonly driver: NvidiaDriver;
  readonly packages: readonly string[];
  readonly components: readonly string[];
}

/** The last one for cards from Maxwell to Volta, and the first for CUDA 13. */
const ON_UBUNTU = 580;
/** What Debian's own archive has, and the word in the names of each branch's packages; the default first. */
const IN_DEBIAN: Partial<Record<BaseName, readonly (readonly [branch: number, word: string])[]>> = {
  'debian-13': [
    [550, ''],
    [535, '-tesla-535'],
  ],
  'debian-12': [
    [535, ''],
    [470, '-tesla-470'],
  ],
};

/** @throws OperatorError `nvidia.branch` */
export function nvidiaDriver({ nvidia, base: wanted }: Definition, base: BaseProfile): Driver {
  const open = nvidia.modules === 'open' ? '-open' : '';
  if (base.distribution === 'ubuntu') {
    const branch = nvidia.branch ?? ON_UBUNTU;
    const packages = [
      `linux-modules-nvidia-${branch}-server${open}-generic`,
      `nvidia-headless-no-dkms-${branch}-server${open}`,
      `nvidia-utils-${branch}-server`,
    ];
    return { driver: { branch, sources: [] }, packages, components: [] };
  }
  const known = IN_DEBIAN[base.name] ?? [];
  const [branch = 0, word] = known.find(([it]) => it === (nvidia.branch ?? it)) ?? [nvidia.branch];
  const components = ['contrib', 'non-free', 'non-free-firmware'];
  const compiled = (source: string) => ({ branch, sources: ['linux-headers-amd64', source] });
  if (word === '' || (word !== undefined && open === '')) {
    const packages = [
      word === '' ? 'libcuda1' : `libnvidia${word}-cuda1`,
      `nvidia${word}${open}-kernel-support`,
      `nvidia${word}-smi`,
      // The firmware of a card's own processor: not used before 510.
      ...(branch < 510 ? [] : [`firmware-nvidia${word}-gsp`]),
    ];
    return { driver: compiled(`nvidia${word}${open}-kernel-dkms`), packages, components };
  }
  // As NVIDIA's own repository names them.
  if (wanted.repositories.length > 0) {
    const packages = ['firmware-nvidia-gsp', 'nvidia-driver-cuda', 'nvidia-kernel-support'];
    return { driver: compiled(`nvidia-kernel${open}-dkms`), packages, components };
  }
  const [usual, older] = known.map(([it]) => it);
  throw new OperatorError({
    code: 'nvidia.branch',
    message: `${base.name} has no NVIDIA driver branch ${branch} with ${nvidia.modules} modules`,
    fix: `set nvidia.branch to ${usual}, or to ${older} with proprietary modules; or add NVIDIA's repository to base.repositories`,
  });
}
