import * as path from 'node:path';
import type { Plan } from '../definition/plan.ts';
import { repositoryStanzas } from '../definition/repositories.ts';
import { IN_OWN_NAMESPACES, shellWord } from '../host.ts';

export interface Making {
  readonly plan: Plan;
  /** Seconds since 1970. */
  readonly epoch: number;
  readonly packages: readonly string[];
  /** The tree of the stage below, a tar file; undefined for the first one. */
  readonly below: string | undefined;
  /** The stage is thrown away: its tar file holds only the kernel modules that its packages compile. */
  readonly compiles?: boolean | undefined;
  /** That tar file, to be added to this stage. */
  readonly modules?: string | undefined;
}

/** Where one run of mmdebstrap works and what it leaves. Absolute paths. */
export interface Places {
  /** Holds the half-made root; a tmpfs is mounted on it when `tmpfsBytes` is set. */
  readonly work: string;
  readonly tmpfsBytes: number | undefined;
  readonly tar: string;
  /** Holds hooks/ and what they copy. */
  readonly recipe: string;
}

/**
 * The command that makes the packages' tree. Pure.
 *
 * As root it runs in its own mount and process namespaces: they go when it ends, or is killed at any moment. As an
 * ordinary user mmdebstrap makes its own user namespace.
 */
export function mmdebstrapArgv(making: Making, places: Places, asRoot: boolean): string[] {
  const { plan, packages, below, compiles } = making;
  const hook = (name: string) => path.join(places.recipe, 'hooks', name);
  const command = [
    'mmdebstrap',
    `--mode=${asRoot ? 'root' : 'unshare'}`,
    `--variant=${below === undefined ? 'apt' : 'custom'}`,
    `--format=${compiles ? 'null' : 'tar'}`,
    `--architectures=${plan.arch}`,
    `--keyring=${plan.apt.keyring}`,
    // On top of another stage hooks/more installs them.
    ...(below === undefined ? [`--include=${packages.join(',')}`] : []),
    // apt finds cached archives in a cache that mmdebstrap insists is empty, and hooks/customize cleans up after it.
    '--skip=download/empty,essential/unlink,cleanup/apt',
    ...aptOptions(plan).map((option) => `--aptopt=${option}`),
    `--setup-hook=${hook(below === undefined ? 'setup' : 'below')}`,
    ...(below !== undefined && hasSources(plan) ? [`--setup-hook=${hook('sources')}`] : []),
    `--essential-hook=${hook('essential')}`,
    ...lastHooks(making, places.tar, hook).map((it) => `--customize-hook=${it}`),
    plan.base.suite,
    compiles ? '/dev/null' : places.tar,
    ...sourceLines(plan),
  ];
  if (!asRoot) return command;
  const inTmpfs =
    places.tmpfsBytes === undefined ? [] : [hook('in-tmpfs'), places.work, String(places.tmpfsBytes)];
  return [...IN_OWN_NAMESPACES, ...inTmpfs, ...command];
}

/** `download` and `tar-in` are mmdebstrap's own: they reach the cache from outside of a user namespace. */
function lastHooks(
  { plan, below, compiles, modules }: Making,
  tar: string,
  hook: (name: string) => string,
): string[] {
  if (below === undefined) return [hook('customize')];
  if (compiles) return [hook('compile-modules'), `download /modules.tar ${shellWord(tar)}`];
  return [
    hook('more'),
    ...(modules === undefined ? [] : [`tar-in ${shellWord(modules)} /`]),
    ...(plan.nvidia === undefined ? [] : [hook('nvidia')]),
    hook('customize'),
  ];
}

function hasSources({ apt, nvidia }: Plan): boolean {
  return apt.repositories.length > 0 || nvidia !== undefined;
}

interface HookInput extends Pick<Places, 'work' | 'recipe'> {
  /** Archive files of earlier builds. */
  readonly debs: string;
}

/** The environment of mmdebstrap and its hooks. */
export function hookEnvironment({ plan, epoch, packages, below }: Making, given: HookInput) {
  return {
    ...(below === undefined
      ? {}
      : { CLUSTEROS_BELOW: below, CLUSTEROS_SCRIPT: plan.base.testProfile?.script ?? '' }),
    CLUSTEROS_PACKAGES: packages.join(' '),
    CLUSTEROS_SOURCES: repositoryStanzas(plan.apt.repositories).join('\n'),
    CLUSTEROS_NVIDIA: String(plan.nvidia?.branch ?? ''),
    SOURCE_DATE_EPOCH: String(epoch),
    PERL5LIB: path.join(given.recipe, 'hooks'),
    PERL5OPT: '-MLargeCopies',
    TMPDIR: given.work,
    CLUSTEROS_BASE: plan.base.name,
    CLUSTEROS_DEBS: given.debs,
    CLUSTEROS_INITRAMFS: plan.initramfs,
  };
}

/** One line of sources.list(5) for each suite. */
export function sourceLines(plan: Plan): string[] {
  return plan.apt.suites.map(({ uri, suite }) => `deb ${uri} ${suite} ${plan.apt.components.join(' ')}`);
}

function aptOptions(plan: Plan): string[] {
  return [
    'Acquire::Languages "none"',
    'Acquire::Retries "2"',
    'Acquire::http::Timeout "20"',
    'Acquire::https::Timeout "20"',
    // Debconf's look into each package before the transaction: a build asks no questions.
    '#clear DPkg::Pre-Install-Pkgs',
    // Stubs first: see hooks/essential.
    'DPkg::Path "/usr/lib/clusteros-build:/usr/sbin:/usr/bin:/sbin:/bin"',
    ...(plan.apt.snapshot === undefined ? [] : ['Acquire::Check-Valid-Until "false"']),
  ];
}
