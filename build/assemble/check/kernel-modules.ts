/** Whether the kernel has the modules that the layers name, load in their scripts, or list in modules-load.d(5). */
import type { Layer, LayerFile } from '../../../image-layers/layer.ts';
import type { BaseProfile } from '../../definition/bases.ts';
import { callsOf } from './calls.ts';
import type { ImageFiles, TreeFault } from './image-files.ts';

const MODPROBE_FOLDERS = ['/etc/modprobe.d', '/usr/lib/modprobe.d'];

/** @param kernel its version, as `uname -r` prints it */
export async function moduleFaults(
  image: ImageFiles,
  layers: readonly Pick<Layer, 'name' | 'files' | 'modules'>[],
  { kernel, distribution }: { readonly kernel: string } & Pick<BaseProfile, 'distribution'>,
): Promise<TreeFault[]> {
  const present = await modulesOf(image, kernel);
  const source = distribution === 'ubuntu' ? 'linux-image-generic' : 'linux-image-amd64';
  return layers.flatMap(({ name, files, modules = [] }) =>
    [...new Set([...modules, ...files.flatMap(loadedBy)].map(normalized))]
      .filter((module) => !present.has(module))
      .map((module) => ({
        cause: `the layer ${name} needs the kernel module ${module}, which the kernel ${kernel} lacks`,
        fix: `under packages: in the definition, remove other kernels, and add ${source} or the package of the module`,
      })),
  );
}

function loadedBy(file: LayerFile): string[] {
  if (file.path.includes('/modules-load.d/')) return file.text.match(/^[\w-]+$/gm) ?? [];
  return callsOf(file).flatMap(([program, ...args]) => {
    const options = args.filter((word) => word.startsWith('-'));
    if (!/(^|\/)modprobe$/.test(program) || options.some((word) => !/^(-[aq]+|--all|--quiet)$/.test(word)))
      return [];
    return args.filter((word) => /^\w[\w-]*$/.test(word));
  });
}

/** What modprobe(8) finds: modules that are built in, files that depmod has seen, and other names of those. */
async function modulesOf(image: ImageFiles, kernel: string): Promise<ReadonlySet<string>> {
  const folder = `/lib/modules/${kernel}`;
  const listed = async (name: string) => (await image.text(`${folder}/${name}`)).match(/^[^:\s]+/gm) ?? [];
  const real = image.realPath(folder);
  const loadable = (await listed('modules.dep')).filter(
    (file) => image.stat(`${real}/${file}`)?.kind === 'file',
  );
  const files = [...(await listed('modules.builtin')), ...loadable];
  const names = new Set(files.map((file) => normalized(file.replace(/^.*\/|\.ko(\.\w+)?$/g, ''))));
  const settings = MODPROBE_FOLDERS.flatMap((place) => image.list(place).map((name) => `${place}/${name}`));
  for (const file of [`${folder}/modules.alias`, ...settings]) {
    const lines = (await image.text(file)).matchAll(/^(alias|install)[ \t]+([\w-]+)[ \t]+(\S+)/gm);
    for (const [, command, name = '', module = ''] of lines)
      if (command === 'install' || names.has(normalized(module))) names.add(normalized(name));
  }
  return names;
}

function normalized(module: string): string {
  return module.replaceAll('-', '_');
}
