/** Where a plan takes its packages from. Pure. */
import type { Layer } from '../../image-layers/layer.ts';
import { shown } from '../../settings/mistakes.ts';
import { OperatorError } from '../errors.ts';
import { hostMirrorOf, securityMirrorBeside } from './apt-sources.ts';
import type { BaseProfile } from './bases.ts';
import type { Definition } from './definition.ts';
import type { HostFacts } from './host-facts.ts';
import type { AptSources } from './plan.ts';

/** Which archive, and in which words to name the setting that chose it. Flag, definition, host, profile. */
export function aptSourcesOf(
  definition: Definition,
  base: BaseProfile,
  host: HostFacts,
  flag: string | undefined,
  components: readonly string[],
): AptSources {
  const { mirror, mirrorSetBy, securityMirror } = mirrorsOf(definition, base, host, flag);
  const { suite } = base;
  return {
    mirror,
    mirrorSetBy,
    securityMirror,
    suites: [
      { uri: mirror, suite },
      { uri: mirror, suite: `${suite}-updates` },
      { uri: securityMirror, suite: `${suite}-security` },
    ],
    components,
    repositories: definition.repositories ?? [],
    keyring: definition.base.keyring ?? base.keyring,
    keyringPackage: base.keyringPackage,
    node: nodeMirrorsOf(definition, base),
    snapshot: flag === undefined ? definition.base.snapshot : undefined,
  };
}

/** On Debian only the layer hardware needs firmware. */
export function componentsOf(base: BaseProfile, layers: readonly Layer[]): readonly string[] {
  const needsFirmware = layers.some((layer) => layer.name === 'hardware');
  return base.components.filter((component) => component !== 'non-free-firmware' || needsFirmware);
}

/** A mirror of this machine or of a flag serves the build; what the definition names serves the nodes too. */
function nodeMirrorsOf(definition: Definition, base: BaseProfile): AptSources['node'] {
  const { mirror = base.mirror, security_mirror } = definition.base;
  const beside =
    mirror === base.mirror ? base.securityMirror : securityMirrorBeside(mirror, base.distribution);
  return { mirror, securityMirror: security_mirror ?? beside };
}

type Mirrors = Pick<AptSources, 'mirror' | 'mirrorSetBy' | 'securityMirror'>;

function mirrorsOf(
  definition: Definition,
  base: BaseProfile,
  host: HostFacts,
  flag: string | undefined,
): Mirrors {
  const { distribution } = base;
  const { snapshot } = definition.base;
  const beside = (mirror: string) =>
    definition.base.security_mirror ?? securityMirrorBeside(mirror, distribution);
  if (flag !== undefined) {
    if (!/^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/.test(flag)) {
      throw new OperatorError({
        code: 'flag.invalid',
        message: `invalid value for --mirror: ${shown(flag)}`,
        fix: `pass an http or https URL, such as ${base.mirror}`,
      });
    }
    const mirror = flag.replace(/\/+$/, '');
    return { mirror, mirrorSetBy: 'the flag --mirror', securityMirror: beside(mirror) };
  }
  if (snapshot !== undefined) {
    return {
      mirror: base.snapshotMirror.replace('{timestamp}', snapshot),
      mirrorSetBy: `base.snapshot in ${definition.origin}`,
      securityMirror: base.snapshotSecurityMirror.replace('{timestamp}', snapshot),
    };
  }
  if (definition.base.mirror !== undefined) {
    const { mirror } = definition.base;
    return { mirror, mirrorSetBy: `base.mirror in ${definition.origin}`, securityMirror: beside(mirror) };
  }
  const own =
    host.family === distribution
      ? hostMirrorOf(host.aptSources, distribution, definition.base.keyring)
      : undefined;
  if (own !== undefined) {
    const securityMirror =
      definition.base.security_mirror ?? own.securityMirror ?? securityOfHost(own.mirror, base);
    return { mirror: own.mirror, mirrorSetBy: "the host's own apt sources", securityMirror };
  }
  return {
    mirror: base.mirror,
    mirrorSetBy: `the default of ${base.name}`,
    securityMirror: definition.base.security_mirror ?? base.securityMirror,
  };
}

function securityOfHost(mirror: string, base: BaseProfile): string {
  return mirror === base.mirror ? base.securityMirror : securityMirrorBeside(mirror, base.distribution);
}
