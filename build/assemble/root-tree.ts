/** The root file system of an image: the packages' tree with our files on top. */

import { AGENT_PATH } from '../../image-layers/agent/layer.ts';
import type { LayerFile } from '../../image-layers/layer.ts';
import type { Plan } from '../definition/plan.ts';
import { repositoryStanzas } from '../definition/repositories.ts';
import { OperatorError } from '../errors.ts';
import type { files } from '../host.ts';
import { type InstalledPackage, parseDpkgStatus } from '../rootfs/dpkg-status.ts';
import { ACCOUNT_FILES, withUsers } from './accounts.ts';
import { type DiskImage, inOrder, wholeImage } from './segments.ts';
import type { Tree } from './tree/node.ts';
import { applyOverlay } from './tree/overlay.ts';

export const IMAGE_RECORD = '/etc/clusteros/image.json';

export interface RootTree {
  readonly tree: Tree;
  readonly packages: readonly InstalledPackage[];
  /** The content of a file, which stays where it is. @throws Error when it is not there */
  readonly file: (path: string) => DiskImage;
  /** The same in memory. */
  readonly read: (path: string) => Promise<Buffer>;
}

interface OpenFile {
  readonly handle: files.FileHandle;
  readonly size: number;
}

interface RootTreeInput {
  readonly plan: Plan;
  /** The packages' tree, the agent's program and the plan's large files, which stay open while the result is used. */
  readonly packages: Tree;
  readonly agent: OpenFile;
  readonly largeFiles: readonly (OpenFile & { readonly path: string; readonly mode: number })[];
  /** Files that depend on the medium. */
  readonly ownFiles: readonly LayerFile[];
  /** Seconds since 1970, for our files. */
  readonly epoch: number;
  /** Identifies the packages of this image: nodes compare it before they share a role. */
  readonly imageId: string;
  /** Identifies the whole system, on whichever medium. */
  readonly build?: string;
}

/** @throws OperatorError `packages.insecure` */
export async function makeRootTree(input: RootTreeInput): Promise<RootTree> {
  const { plan, packages, epoch } = input;
  const programs = [...input.largeFiles, { path: AGENT_PATH, mode: 0o755, ...input.agent }];
  const tree = applyOverlay(
    packages,
    {
      files: [...plan.files, ...input.ownFiles, ...inputFiles(input)],
      links: plan.links,
      units: plan.units,
      removes: [...plan.removes, '/etc/apt/sources.list'],
      programs: programs.map(({ path, mode, size, handle }) => ({
        path,
        mode,
        size,
        source: { handle, position: 0 },
      })),
    },
    epoch,
  );
  const read = async (path: string) => await wholeImage(contentOf(tree, path));
  const users = plan.layers.flatMap((layer) => layer.users ?? []);
  for (const file of ACCOUNT_FILES) {
    const node = tree.get(file.slice(1));
    // A package tree without accounts is a test's.
    if (node === undefined) continue;
    const source = Buffer.from(withUsers(file, (await read(file)).toString('utf8'), users));
    tree.set(file.slice(1), { ...node, size: source.length, source });
  }
  const installed = parseDpkgStatus((await read('/var/lib/dpkg/status')).toString('utf8'));
  refuseInsecure(plan, installed);
  return { tree, file: (path) => contentOf(tree, path), read, packages: installed };
}

/** A plan names packages; their versions are known only once apt has chosen them. */
function refuseInsecure({ layers }: Plan, installed: readonly InstalledPackage[]): void {
  for (const layer of layers) {
    for (const { name, version, fixedIn } of layer.insecure ?? []) {
      if (!installed.some((it) => it.name === name && it.version === version)) continue;
      throw new OperatorError({
        code: 'packages.insecure',
        message: `the archive has ${name} ${version}, which lacks the security updates of ${fixedIn}`,
        fix: `use a current base.security_mirror or a later snapshot; or omit it: layers: {${layer.name}: false}`,
      });
    }
  }
}

/** Files that depend on where the packages come from. */
function inputFiles({ plan, imageId, build, epoch }: RootTreeInput): LayerFile[] {
  return [
    { path: IMAGE_RECORD, mode: 0o644, text: `${JSON.stringify({ id: imageId, build, epoch })}\n` },
    { path: '/etc/apt/sources.list.d/clusteros.sources', mode: 0o644, text: aptSourcesOfNode(plan) },
  ];
}

/** The archive that a node upgrades from: never the build's own proxy (deb822 form, sources.list(5)). */
function aptSourcesOfNode(plan: Plan): string {
  const { node, suites, components, keyring } = plan.apt;
  const [release, updates, security] = suites.map(({ suite }) => suite);
  const stanza = (uri: string, names: readonly (string | undefined)[]) =>
    `Types: deb\nURIs: ${uri}\nSuites: ${names.filter(Boolean).join(' ')}\nComponents: ${components.join(' ')}\nSigned-By: ${keyring}\n`;
  const own = [stanza(node.mirror, [release, updates]), stanza(node.securityMirror, [security])];
  return [...own, ...repositoryStanzas(plan.apt.repositories)].join('\n');
}

function contentOf(tree: Tree, path: string): DiskImage {
  let node = tree.get(path.replace(/^\/+/, ''));
  for (let hops = 0; node?.kind === 'symlink' && hops < 8; hops++) {
    const folder = path.slice(0, path.lastIndexOf('/'));
    path = new URL(node.target ?? '', `file://${folder}/`).pathname;
    node = tree.get(path.replace(/^\/+/, ''));
  }
  if (node?.kind !== 'file') throw new Error(`the image has no file ${path}`);
  const { size, source } = node;
  return inOrder(size, source === undefined ? [] : [{ offset: 0, length: size, source }]);
}
