/** One artifact in its folder, with the files that belong to it. */
import * as path from 'node:path';
import type { LayerFile } from '../image-layers/layer.ts';
import type { BuiltAgent } from './agent/bundle.ts';
import { licenceTexts, NOTICES } from './agent/components.ts';
import { checkTree } from './assemble/check/check-tree.ts';
import { diskIdentifiers } from './assemble/disk/identifiers.ts';
import { manifestText, readManifest } from './assemble/manifest.ts';
import { makeRootTree } from './assemble/root-tree.ts';
import { TARGET_RECIPES } from './assemble/targets.ts';
import { readTarIndex } from './assemble/tree/tar-index.ts';
import { digestOf, syncAndDigest, syncAndDigestDuring } from './cache/file-digest.ts';
import { closureDigest } from './cache/import-closure.ts';
import { sourceDigest } from './cache/source-digest.ts';
import { keyOf } from './cache.ts';
import type { Plan } from './definition/plan.ts';
import type { Engine } from './engines.ts';
import { OperatorError } from './errors.ts';
import { files, interrupted } from './host.ts';
import { assertUnchanged, type FoundFile } from './large-files.ts';
import type { NotebookEnvironment } from './notebooks/environment.ts';
import type { Detail } from './progress.ts';
import type { PackagesTree } from './rootfs/packages.ts';
import { MANIFEST, SIGNATURE, SUMS } from './trust/checksums.ts';
import type { SignKey } from './trust/minisign.ts';
import { isSealed, sealFolder } from './trust/seal.ts';
import { sbomName } from './trust/spdx.ts';

/** Names of what a plan makes: `clusteros-debian-13-amd64`, `clusteros-debian-13-amd64-docker`. */
export function artifactName(plan: Plan): string {
  return `${plan.name}-${plan.base.name}-${plan.arch}${TARGET_RECIPES[plan.target].suffix}`;
}

/** The names of an artifact and of its accompanying files. */
export function artifactFiles(plan: Plan): string[] {
  const file = fileName(plan);
  const besides = TARGET_RECIPES[plan.target].besides?.(file) ?? [];
  return [file, ...besides, sbomName(file), SUMS, SIGNATURE, MANIFEST];
}

/** What an image is made of besides its plan. */
interface Parts {
  readonly packages: PackagesTree;
  readonly agent: BuiltAgent;
  readonly largeFiles: readonly FoundFile[];
  readonly notebooks?: NotebookEnvironment | undefined;
}

/** Everything that an artifact's bytes depend on. */
export async function artifactKey(
  plan: Plan,
  { packages, agent, largeFiles, notebooks }: Parts,
): Promise<string> {
  const { name, base, arch, target, files: own, links, units, removes, diskBytes, apt } = plan;
  const assemble = path.join(import.meta.dirname, 'assemble');
  return keyOf({
    // The folder for what is not imported, such as scripts; the closure for what is, wherever it lies.
    assembler: await sourceDigest(assemble),
    imported: await closureDigest(['targets.ts', 'root-tree.ts'].map((name) => path.join(assemble, name))),
    packages: packages.key,
    agent: agent.sha256,
    licences: await licenceTexts(),
    components: agent.components,
    plan: { name, base, arch, target, files: own, links, units, removes, diskBytes, node: apt.node },
    rootBytes: plan.rootBytes,
    // The sources of the node name them, also when no package comes from them.
    repositories: apt.repositories.length === 0 ? undefined : apt.repositories,
    target: TARGET_RECIPES[target].inputs?.(plan) ?? null,
    // Absent without them: other images keep their keys.
    largeFiles:
      largeFiles.length === 0 ? undefined : largeFiles.map((each) => [each.path, each.mode, each.sha256]),
    notebooks: notebooks?.key,
  });
}

interface AssembleInput extends Parts {
  readonly key: string;
  readonly work: string;
  readonly signal: AbortSignal;
  readonly report: (detail: Detail) => void;
  readonly engine: Engine;
  /** Signs the list of digests. */
  readonly signKey: SignKey | undefined;
}

/** An artifact in a folder of its own, sealed: SBOM, digests, signature and, written last, the manifest. */
export interface Artifact {
  readonly folder: string;
  /** The image's name in the folder. */
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
  readonly packageCount: number;
}

/** @returns the artifact in `work` @throws OperatorError `image.broken` */
export async function makeArtifact(plan: Plan, input: AssembleInput): Promise<Artifact> {
  const { packages, agent, largeFiles, notebooks, key, work, signal } = input;
  const folder = path.join(work, artifactName(plan));
  await files.makeFolder(folder);
  const recipe = TARGET_RECIPES[plan.target];
  const ids = diskIdentifiers(`${systemName(plan)}/${packages.key}`);
  const file = path.join(folder, fileName(plan));
  const opened: files.FileHandle[] = [];
  const open = async (name: string) => {
    const handle = await files.openFile(name, 'r');
    opened.push(handle);
    return { handle, size: (await handle.stat()).size };
  };
  try {
    const { epoch, archive } = packages;
    // Later ones have the last word, as when they are unpacked.
    const treeOf = async (tars: readonly string[]) => {
      const trees = [];
      for (const tar of tars) trees.push(await readTarIndex((await open(tar)).handle));
      return new Map(trees.flatMap((tree) => [...tree]));
    };
    const large = [];
    for (const each of largeFiles) large.push({ ...each, ...(await open(each.file)) });
    const imageId = `${plan.base.name}-${plan.arch}-${packages.key.slice(0, 12)}`;
    const root = await makeRootTree({
      plan,
      packages: await treeOf([packages.tar, ...(notebooks?.tars ?? [])]),
      agent: await open(agent.file),
      largeFiles: large,
      ownFiles: [...recipe.ownFiles(plan, ids), ...(await licenceFiles())],
      epoch,
      imageId,
      build: buildOf(plan, input, recipe.ownFiles(plan, ids)),
    });
    await checkTree(plan, root);
    const assembly = recipe.assemble(file, {
      plan,
      root,
      ids,
      epoch,
      signal,
      workFolder: work,
      onProgress: (done, total) => input.report({ done, total }),
    });
    const artifact = { file: fileName(plan), ...(await syncAndDigestDuring(file, assembly, recipe.appends)) };
    if (signal.aborted) throw interrupted();
    await assertUnchanged(largeFiles);
    const besides = await Promise.all((recipe.besides?.(file) ?? []).map(describe));
    const { engine } = input;
    const text = manifestText({
      key,
      plan,
      engine,
      archive,
      epoch,
      agent,
      packages: root.packages,
      largeFiles,
      notebooks: notebooks?.components ?? [],
      artifacts: [artifact, ...besides],
    });
    await sealFolder(folder, text, input.signKey);
    return { folder, ...artifact, packageCount: root.packages.length };
  } finally {
    await Promise.all(opened.map((handle) => handle.close()));
  }
}

/**
 * The artifact in the output folder, when it is whole and made from these inputs. With a key that has not signed it,
 * it is signed.
 */
export async function presentArtifact(
  plan: Plan,
  folder: string,
  { key, signKey }: { readonly key: string; readonly signKey: SignKey | undefined },
): Promise<Artifact | undefined> {
  try {
    const manifest = await files.readText(path.join(folder, MANIFEST));
    const made = readManifest(manifest);
    const [artifact] = made?.artifacts ?? [];
    if (made?.key !== key || artifact === undefined) return undefined;
    // Written by an earlier version of this tool, or edited: do not trust it.
    if (!(await isSealed(folder, manifest, undefined))) return undefined;
    const file = fileName(plan);
    for (const expected of made.artifacts) {
      const found = await digestOf(path.join(folder, expected.file));
      if (found.bytes !== expected.bytes || found.sha256 !== expected.sha256) return undefined;
    }
    const { bytes, sha256 } = artifact;
    if (signKey !== undefined && !(await isSealed(folder, manifest, signKey)))
      await sealFolder(folder, manifest, signKey);
    return { folder, file, bytes, sha256, packageCount: made.packages.length };
  } catch (error) {
    // It does not exist, or another build is replacing it right now: build it.
    if (error instanceof OperatorError && error.code === 'file.unreadable') return undefined;
    throw error;
  }
}

/** The same for a medium and for the upgrade bundle of its system: a node that runs it needs no upgrade. */
function buildOf(
  plan: Plan,
  { packages, agent, largeFiles, notebooks }: Parts,
  own: readonly LayerFile[],
): string {
  return keyOf({
    parts: [packages.key, agent.sha256, notebooks?.key ?? null],
    files: [plan.files, own, largeFiles.map((each) => [each.path, each.mode, each.sha256])],
    rest: [plan.links, plan.units, plan.removes, plan.apt.node, plan.apt.repositories],
  }).slice(0, 12);
}

/** Where Debian keeps such texts. */
async function licenceFiles(): Promise<LayerFile[]> {
  const { license, notices } = await licenceTexts();
  const folder = '/usr/share/doc/clusteros';
  return [
    { path: `${folder}/LICENSE`, mode: 0o644, text: license },
    { path: `${folder}/${NOTICES}`, mode: 0o644, text: notices },
  ];
}

async function describe(file: string) {
  return { file: path.basename(file), ...(await syncAndDigest(file)) };
}

/** Media with the same system have the same name here: ids derive from it, and shared parts are built once. */
function systemName(plan: Plan): string {
  const { suffix, system = suffix } = TARGET_RECIPES[plan.target];
  return `${plan.name}-${plan.base.name}-${plan.arch}${system}`;
}

function fileName(plan: Plan): string {
  return `${artifactName(plan)}.${TARGET_RECIPES[plan.target].extension}`;
}
