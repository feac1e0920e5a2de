/** How each target is made of the root file system. A new target is one entry here, and its layers. */
import { indexOf } from '../../agent/node/slots/bundle.ts';
import { sampleFiles } from '../../firstboot/sample.ts';
import type { LayerFile } from '../../image-layers/layer.ts';
import { LIVE_FILES } from '../../image-layers/live/layer.ts';
import type { Plan, Target } from '../definition/plan.ts';
import type { DiskIdentifiers } from './disk/identifiers.ts';
import { assembleDocker } from './docker/docker-archive.ts';
import { assembleIso } from './iso/iso-image.ts';
import type { AssembleOptions } from './options.ts';
import { assembleQcow2, diskFiles } from './qcow2-image.ts';
import { assembleUpgrade } from './upgrade/bundle.ts';
import { assembleUsb, bmapOf } from './usb/usb-image.ts';

interface TargetRecipe {
  /** Comes behind the artifact's name, so that each target has a folder of its own. */
  readonly suffix: string;
  /** Of the artifact's file, without the dot. */
  readonly extension: string;
  /** In place of the suffix for the ids of the system in it: targets with the same one carry the same system. */
  readonly system?: string;
  /** What the assembly runs. `doctor` knows their packages. */
  readonly programs: readonly string[];
  /** Files that depend on the medium and not on a layer. */
  readonly ownFiles: (plan: Plan, ids: DiskIdentifiers) => readonly LayerFile[];
  /** What else the bytes depend on, beside the plan and the code of the assembly. */
  readonly inputs?: (plan: Plan) => unknown;
  /** Files that the assembly writes beside the artifact. */
  readonly besides?: (file: string) => readonly string[];
  /** The assembly only ever appends to the artifact. */
  readonly appends?: true;
  /** Write the artifact, whose file is not there yet. It need not be on the disk in the end. */
  readonly assemble: (file: string, options: AssembleOptions) => Promise<void>;
}

const BUNDLE: Omit<TargetRecipe, 'suffix'> = {
  extension: 'bundle',
  programs: [],
  ownFiles: diskFiles,
  besides: (file) => [indexOf(file)],
  appends: true,
  assemble: assembleUpgrade,
};

export const TARGET_RECIPES: Readonly<Record<Target, TargetRecipe>> = {
  qcow2: {
    suffix: '',
    extension: 'qcow2',
    programs: [],
    ownFiles: diskFiles,
    assemble: assembleQcow2,
  },
  docker: {
    suffix: '-docker',
    extension: 'tar',
    programs: [],
    ownFiles: () => [],
    assemble: assembleDocker,
  },
  usb: {
    suffix: '-usb',
    extension: 'img.zst',
    system: '-metal',
    programs: [],
    ownFiles: diskFiles,
    inputs: ({ name }) => [LIVE_FILES, sampleFiles(name)],
    besides: (file) => [bmapOf(file)],
    appends: true,
    assemble: assembleUsb,
  },
  iso: {
    suffix: '-iso',
    extension: 'iso',
    system: '-metal',
    programs: ['xorriso'],
    ownFiles: diskFiles,
    inputs: () => LIVE_FILES,
    appends: true,
    assemble: assembleIso,
  },
  upgrade: { ...BUNDLE, suffix: '-upgrade' },
  'upgrade-qcow2': { ...BUNDLE, suffix: '-upgrade-qcow2' },
};
