import type { Layer, LayerFile, LayerLink, LayerUnit } from '../../image-layers/layer.ts';
import type { BaseProfile } from './bases.ts';
import type { LockedEnvironment } from './environments.ts';

/** What can be built, in the order in which it is. */
export const TARGETS = ['qcow2', 'docker', 'usb', 'iso'] as const;
export type ImageTarget = (typeof TARGETS)[number];
/** Upgrade bundles, each with the target whose system it carries. `all` does not include them. */
export const BUNDLE_TARGETS = { upgrade: 'iso', 'upgrade-qcow2': 'qcow2' } as const;
export const EVERY_TARGET = [...TARGETS, 'upgrade', 'upgrade-qcow2'] as const;
export type Target = (typeof EVERY_TARGET)[number];
export type Architecture = 'amd64';

/**
 * Everything a build needs to know, frozen. Nothing after this reads YAML, flags or the environment.
 */
export interface Plan {
  /** Name of the cluster; the first part of every artifact's name. */
  readonly name: string;
  readonly base: BaseProfile;
  readonly arch: Architecture;
  readonly target: Target;
  readonly apt: AptSources;
  readonly layers: readonly Layer[];
  /** The union over the layers and `packages` of the definition, sorted. */
  readonly packages: readonly string[];
  /** Those of them that no layer has: they come last, so that a change of them repeats little. */
  readonly ownPackages: readonly string[];
  /** Absent without the layer nvidia. */
  readonly nvidia?: NvidiaDriver;
  readonly files: readonly LayerFile[];
  readonly largeFiles: readonly LargeFile[];
  /** Kernels of notebooks; absent without any. */
  readonly environments?: readonly LockedEnvironment[];
  readonly links: readonly LayerLink[];
  readonly units: readonly LayerUnit[];
  readonly removes: readonly string[];
  /** Size of the virtual disk in bytes, a multiple of 1 MiB. */
  readonly diskBytes: number;
  /** Size of each of the two places for a root on it, a multiple of 1 MiB. */
  readonly rootBytes: number;
  /** Which modules the initramfs carries. */
  readonly initramfs: 'virtual' | 'metal';
  /** SOURCE_DATE_EPOCH, seconds: every time stamp in the image. Undefined: the date of the archive's state. */
  readonly epoch: number | undefined;
  /** Ports that the node listens on, for display and for the firewall. */
  readonly ports: readonly Port[];
}

/** A file that no package has and that is too large for a string, such as a program. */
export interface LargeFile {
  /** Absolute path in the image. */
  readonly path: string;
  readonly mode: number;
  /** An http or https address, or the absolute path of a file on this machine. */
  readonly source: string;
  /** The setting that names the source. */
  readonly setting: string;
  /** Undefined for a file that is right whatever it holds. */
  readonly expected?: { readonly sha256: string; readonly setBy: string } | undefined;
  /** For the bill of materials. */
  readonly component?: {
    readonly name: string;
    readonly version: string;
    /** An SPDX expression. */
    readonly license: string;
    /** https://github.com/package-url/purl-spec */
    readonly purl: string;
  };
}

export interface AptSources {
  /** Base URL of the archive, and which setting it came from, for error messages. */
  readonly mirror: string;
  readonly mirrorSetBy: string;
  readonly securityMirror: string;
  readonly suites: readonly AptSuite[];
  readonly components: readonly string[];
  /** Only packages that come last are taken from them. */
  readonly repositories: readonly AptRepository[];
  readonly keyring: string;
  readonly keyringPackage: string;
  /** What the nodes themselves upgrade from: the definition's mirror, else the official one. */
  readonly node: { readonly mirror: string; readonly securityMirror: string };
  /** The moment of a snapshot mirror, whose signatures have run out by now; undefined for a living mirror. */
  readonly snapshot: string | undefined;
}

export interface AptRepository extends AptSuite {
  readonly components: readonly string[];
  /** The public key that signs it, ASCII-armoured. */
  readonly key: string;
}

export interface NvidiaDriver {
  readonly branch: number;
  /** Packages that compile its kernel modules, in a stage that is thrown away; none where the base has them compiled. */
  readonly sources: readonly string[];
}

interface AptSuite {
  readonly uri: string;
  readonly suite: string;
}

export interface Port {
  readonly name: string;
  /** Or a range, such as `60001-63000`. */
  readonly port: number | string;
  readonly protocol: 'tcp' | 'udp' | 'tcp+udp';
  /** Where the port is open: on every network, only inside the mesh, or only on the node itself. */
  readonly scope: 'lan' | 'mesh' | 'node';
}
