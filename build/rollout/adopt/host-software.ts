/** What a machine gets when it becomes a node and keeps its system: the layers of an image, without what starts one. Pure. */
import { AGENT_PATH } from '../../../image-layers/agent/layer.ts';
import type { BaseName, LayerUser } from '../../../image-layers/layer.ts';
import { adoptedLayers } from '../../../image-layers/layers.ts';
import { BASES } from '../../definition/bases.ts';
import type { Definition } from '../../definition/definition.ts';
import { contentOf, portsOf } from '../../definition/make-plan.ts';
import type { Plan } from '../../definition/plan.ts';

/** The packages come from the sources of the machine itself. */
export interface HostSoftware extends Pick<Plan, 'packages' | 'files' | 'links' | 'largeFiles'> {
  readonly base: BaseName;
  readonly users: readonly LayerUser[];
  readonly enabled: readonly string[];
  /** Units of those packages that would run beside the agent's. */
  readonly masked: readonly string[];
  /** Ports that nothing else on the machine may have, as numbers. */
  readonly ports: readonly number[];
}

export function hostSoftware(definition: Definition, base: BaseName): HostSoftware {
  const layers = adoptedLayers(definition.layers, base);
  const { firewall } = definition.node;
  // What else the machine serves is its own business.
  const node = { ...definition.node, firewall: { ...firewall, lan: 'as-is' as const } };
  const content = contentOf({ ...definition, node }, BASES[base], layers);
  const image = { id: `${base}-${definition.arch}-adopted`, adopted: true };
  const record = { path: '/etc/clusteros/image.json', mode: 0o644, text: `${JSON.stringify(image)}\n` };
  const unitsThatAre = (state: string) =>
    content.units.filter((unit) => unit.state === state).map(({ unit }) => unit);
  return {
    base,
    packages: content.packages,
    files: [...content.files, record],
    links: content.links,
    largeFiles: content.largeFiles,
    users: layers.flatMap(({ users = [] }) => users),
    enabled: unitsThatAre('enabled'),
    masked: unitsThatAre('masked'),
    ports: takenPorts(definition),
  };
}

/** Several programs may hear multicast DNS, and SSH is the machine's own. Of a range the system itself avoids what is taken. */
const SHARED_PORTS: readonly (number | string)[] = [22, 5353];

function takenPorts(definition: Definition): number[] {
  return portsOf({ ...definition, layers: { home: false, ...definition.layers } })
    .filter(({ port, boundToMesh }) => !boundToMesh && !SHARED_PORTS.includes(port))
    .flatMap(({ port }) => (typeof port === 'number' ? [port] : []));
}

export function pathsOf({ files, links, largeFiles }: HostSoftware): string[] {
  return [AGENT_PATH, ...[...files, ...links, ...largeFiles].map(({ path }) => path)].sort();
}

/** Names that only we give: a machine has them from us, or not at all. */
const OURS = /clusteros|node-agent/;

/** Paths that the machine, or a package, may have a file of its own at. */
export function sharedPaths({ files, links }: Pick<HostSoftware, 'files' | 'links'>): string[] {
  return [...files, ...links].map(({ path }) => path).filter((path) => !OURS.test(path));
}
