/**
 * The tree that the packages make: one mmdebstrap transaction for the union of all layers' packages, kept in the
 * cache as a tar file, and one on top of it for those that only the definition names. Everything after it works on that
 * file, without root.
 */

import * as path from 'node:path';
import { syncAndDigestDuring } from '../cache/file-digest.ts';
import { sourceDigest } from '../cache/source-digest.ts';
import { type Cache, keyOf } from '../cache.ts';
import { releaseTrouble } from '../definition/mirror-trouble.ts';
import type { Plan } from '../definition/plan.ts';
import { OperatorError } from '../errors.ts';
import { clock, ENDS_WITH_US, files, proxy, run } from '../host.ts';
import { type ArchiveState, readArchive } from './archive.ts';
import { hookEnvironment, type Making, mmdebstrapArgv } from './mmdebstrap.ts';
import { requireNamespaces } from './namespaces.ts';
import { withWorkFolder } from './work-folder.ts';

export interface PackagesTree {
  readonly key: string;
  readonly tar: string;
  readonly archive: ArchiveState;
  /** SOURCE_DATE_EPOCH of everything in the image, seconds since 1970. */
  readonly epoch: number;
  readonly cached: boolean;
}

interface PackagesOptions {
  readonly cache: Cache;
  readonly signal: AbortSignal;
  /** Called with the current step of mmdebstrap. */
  readonly onProgress?: (step: string) => void;
}

/**
 * @throws OperatorError `mirror.*`, `base.keyring`, `namespaces.*`, `packages.failed`, `disk.full`, `interrupted`
 */
export async function packagesTree(plan: Plan, options: PackagesOptions): Promise<PackagesTree> {
  const archive = await readArchive(plan.apt, options.signal);
  const epoch = plan.epoch ?? archive.date;
  const tree = async (stage: Stage): Promise<{ readonly tar: string; readonly cached: boolean }> => {
    const hit = await options.cache.lookup('packages', stage.key);
    if (hit !== undefined) return { tar: path.join(hit, TAR), cached: true };
    const below = stage.below && (await tree(stage.below)).tar;
    const modules = stage.modules && (await tree(stage.modules)).tar;
    const { packages, compiles } = stage;
    const entry = await options.cache.store('packages', stage.key, async (folder, synced) => {
      const making = make({ plan, epoch, packages, below, modules, compiles }, folder, options);
      // mmdebstrap copies the output of tar into it.
      synced.set(TAR, await syncAndDigestDuring(path.join(folder, TAR), making, true));
    });
    return { tar: path.join(entry, TAR), cached: false };
  };
  const last = await stageOf(plan, archive);
  return { key: last.key, archive, epoch, ...(await tree(last)) };
}

/** A cold build makes the same ones: the bytes do not depend on what was cached. */
interface Stage {
  readonly key: string;
  /** Installed on top of the stage below. */
  readonly packages: readonly string[];
  readonly below?: Stage;
  /** See {@link Making}. */
  readonly modules?: Stage | undefined;
  readonly compiles?: boolean;
}

const TAR = 'packages.tar';

/**
 * All that the tree's bytes depend on, and nothing else: not where the definition lies, nor which mirror of one
 * archive was asked, as the Release files' digests tell.
 */
export async function packagesKey(plan: Plan, archive: ArchiveState): Promise<string> {
  return (await stageOf(plan, archive)).key;
}

async function stageOf(plan: Plan, archive: ArchiveState): Promise<Stage> {
  const isOwn = (name: string) => plan.ownPackages.includes(name);
  const packages = plan.packages.filter((name) => !isOwn(name));
  const key = keyOf({
    base: plan.base.name,
    arch: plan.arch,
    components: plan.apt.components,
    packages,
    initramfs: plan.initramfs,
    epoch: plan.epoch ?? archive.date,
    releases: archive.releases,
    recipe: await sourceDigest(import.meta.dirname),
  });
  const own = plan.packages.filter(isOwn);
  const script = plan.base.testProfile?.script;
  if (own.length === 0 && script === undefined) return { key, packages };
  const { branch, sources = [] } = plan.nvidia ?? {};
  const repositories = archive.repositories && {
    state: archive.repositories,
    trusted: plan.apt.repositories,
  };
  const onTop = (added: readonly string[], more: object): Stage => ({
    key: keyOf({ below: key, packages: added, script, repositories, branch, ...more }),
    packages: added,
    below: { key, packages },
  });
  const modules =
    sources.length === 0 ? undefined : { ...onTop(sources, { compiles: true }), compiles: true };
  return { ...onTop(own, { modules: modules?.key }), modules };
}

async function make(making: Making, folder: string, options: PackagesOptions): Promise<void> {
  const { plan } = making;
  await requireKeyring(plan);
  await requireNamespaces(options.signal);
  const debs = path.join(options.cache.folder, 'debs', plan.base.name);
  await files.makeFolder(debs);
  const asRoot = process.getuid?.() === 0;
  const proxies = await proxy.proxyEnvironment(
    [...plan.apt.suites, ...plan.apt.repositories].map(({ uri }) => uri),
  );
  await withWorkFolder(folder, async (place) => {
    // An ordinary user's subordinate ids may not reach the cache.
    const below = making.below && (asRoot ? making.below : path.join(place.recipe, TAR));
    if (making.below !== undefined && below !== making.below)
      await files.copyAtomic(making.below, below ?? '', 0o644);
    const stage = { ...making, below };
    try {
      await run(
        [...ENDS_WITH_US, ...mmdebstrapArgv(stage, { ...place, tar: path.join(folder, TAR) }, asRoot)],
        {
          env: {
            ...hookEnvironment(stage, { ...place, debs }),
            // Not as options of apt: those are arguments, which every user can read, and a file of the image.
            ...proxies,
          },
          signal: options.signal,
          // unshare(1) puts SIGTERM off until its child has ended, and mmdebstrap does not pass it on into its user
          // namespace. Their mounts go with their processes.
          killAtOnce: true,
          onLine: (line) => {
            const step = stepOf(line);
            if (step !== undefined) options.onProgress?.(step);
          },
        },
      );
    } catch (cause) {
      throw explain(plan, cause);
    }
  });
}

/** What a line of mmdebstrap's or dpkg's output says about where they are. */
function stepOf(line: string): string | undefined {
  const step = /^I: (running|installing|extracting|creating|downloading|updating)([^/]*)/.exec(line);
  if (step !== null) return `${step[1]}${step[2]}`.trim();
  if (/^Building (initial )?module/.test(line)) return 'compiling kernel modules, which takes minutes';
  const unpacking = /^(Unpacking|Setting up) ([a-z0-9.+-]+)/.exec(line);
  if (unpacking !== null) return `${unpacking[1]?.toLowerCase()} ${unpacking[2]}`;
  return /^update-initramfs: Generating/.test(line) ? 'building the initramfs' : undefined;
}

export async function requireKeyring(plan: Plan): Promise<void> {
  if (await files.exists(plan.apt.keyring)) return;
  throw new OperatorError({
    code: 'base.keyring',
    exit: 'missing',
    message: `the keyring of ${plan.base.name} is missing: ${plan.apt.keyring}`,
    fix: `install it: apt-get install ${plan.apt.keyringPackage}; if apt lacks that package, as on Debian 12 for Ubuntu, copy the file from a machine with ${plan.base.name} and set base.keyring to its path`,
  });
}

function explain(plan: Plan, cause: unknown): unknown {
  if (!(cause instanceof OperatorError) || cause.code !== 'command.failed') return cause;
  const evidence = cause.evidence ?? '';
  const unknown = [
    ...new Set(
      [...evidence.matchAll(/E: (Unable to locate package .*|Package '.*' has no .*)/g)].map(
        (match) => match[1],
      ),
    ),
  ];
  if (unknown.length > 0) {
    return new OperatorError({
      code: 'packages.unknown',
      message: `packages not found in ${plan.base.name}: ${unknown.join('; ')}`,
      fix: `correct packages${plan.nvidia ? ' or nvidia.branch' : ''} in the definition, add base.components or base.repositories, or choose another base`,
      cause,
    });
  }
  return addedTrouble(plan, evidence) ?? releaseTrouble(plan.apt, evidence, clock.wallClock()) ?? cause;
}

/** What is wrong with the definition's repositories, or with NVIDIA's driver. */
function addedTrouble({ apt, nvidia }: Plan, evidence: string): OperatorError | undefined {
  const refusals = evidence
    .split('\n')
    .filter((line) => /^E: .*(not signed|is expired|not valid yet)/.test(line));
  const index = apt.repositories.findIndex(({ uri }) => refusals.some((line) => line.includes(uri)));
  if (index >= 0) {
    return new OperatorError({
      code: 'repository.signature',
      exit: 'network',
      message: `apt refuses ${apt.repositories[index]?.uri}: it is not signed by the pinned key, or its signature is out of date`,
      evidence,
      fix: `check this machine's clock; if the publisher has a new key, verify it and replace base.repositories[${index}].key`,
    });
  }
  const message = /^E: (NVIDIA's driver is inconsistent.*)/m.exec(evidence)?.[1];
  const isCompiler = nvidia !== undefined && /make\.log|Bad return status for module build/.test(evidence);
  if (message === undefined && !isCompiler) return undefined;
  return new OperatorError({
    code: 'nvidia.driver',
    exit: 'command',
    message: message ?? `branch ${nvidia?.branch} of NVIDIA's driver does not compile for this kernel`,
    evidence,
    fix: 'choose another nvidia.branch, or a base.snapshot from before the archive changed',
  });
}
