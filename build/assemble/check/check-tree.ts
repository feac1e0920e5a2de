/** Refuses a root file system that would not boot or not work as a node, before an image is made of it. It only reads. */
import { LIVE_FILES } from '../../../image-layers/live/layer.ts';
import type { Plan } from '../../definition/plan.ts';
import { OperatorError } from '../../errors.ts';
import type { RootTree } from '../root-tree.ts';
import { applyOverlay } from '../tree/overlay.ts';
import { bootedKernel, bootFaults } from './boot-files.ts';
import { imageFiles, type TreeFault } from './image-files.ts';
import { moduleFaults } from './kernel-modules.ts';
import { programFaults } from './programs.ts';
import { slurmFaults } from './slurm-options.ts';
import { orderFaults } from './unit-order.ts';

type Checked = Pick<Plan, 'base' | 'target' | 'layers' | 'files'>;
type Root = Pick<RootTree, 'tree' | 'packages'>;

/** What live-boot.sh mounts. */
const LIVE_MODULES = ['loop', 'overlay', 'squashfs', 'isofs', 'ext4'];
const MOST_SHOWN = 20;

/** @throws OperatorError `image.broken`, with every fault */
export async function checkTree(plan: Checked, root: Root): Promise<void> {
  const faults = await faultsOf(plan, root);
  if (faults.length === 0) return;
  const shown = faults.slice(0, MOST_SHOWN);
  const more = faults.length > shown.length ? [`and ${faults.length - shown.length} more`] : [];
  throw new OperatorError({
    code: 'image.broken',
    message: `the ${plan.target} image of ${plan.base.name} would not work`,
    evidence: [...shown.map(({ cause }) => cause), ...more].join('\n'),
    fix: [...new Set(shown.map(({ fix }) => fix))].join('\n       '),
  });
}

async function faultsOf(plan: Checked, root: Root): Promise<TreeFault[]> {
  const image = imageFiles(root.tree);
  const layers = layersAsBuilt(plan);
  const removed = plan.layers.flatMap(({ removes }) => removes);
  const faults = [...(await orderFaults(image, 'the system')), ...programFaults(image, layers, removed)];
  if (layers.some(({ name }) => name === 'slurm')) {
    const version = root.packages.find(({ name }) => name === 'slurm-client')?.version;
    faults.push(...(await slurmFaults(image, version ?? 'in the image')));
  }
  // A container has the kernel of its host.
  if (plan.target === 'docker') return faults;
  const live =
    plan.target !== 'usb' && plan.target !== 'iso'
      ? []
      : [{ name: 'live', files: LIVE_FILES, modules: LIVE_MODULES }];
  // The live system has the same units below its own, and would repeat their faults.
  if (live.length > 0 && faults.length === 0) {
    const overlay = { files: LIVE_FILES, links: [], units: [], removes: [], programs: [] };
    const system = imageFiles(applyOverlay(root.tree, overlay, 0));
    faults.push(...(await orderFaults(system, 'the installer')), ...programFaults(system, live));
  }
  faults.push(...(await bootFaults(image, plan.base)));
  const kernel = await bootedKernel(image);
  if (kernel !== undefined)
    faults.push(
      ...(await moduleFaults(image, [...layers, ...live], { kernel, distribution: plan.base.distribution })),
    );
  return faults;
}

/** Without the files that a later layer or the definition replaces: what those run is the operator's business. */
function layersAsBuilt({ layers, files }: Checked): Plan['layers'] {
  const texts = new Map(files.map(({ path, text }) => [path, text]));
  return layers.map((layer) => ({
    ...layer,
    files: layer.files.filter(({ path, text }) => texts.get(path) === text),
  }));
}
