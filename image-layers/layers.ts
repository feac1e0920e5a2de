import { accountTables } from './account-tables.ts';
import { accounting } from './accounting.ts';
import { accounts } from './accounts.ts';
import { HOST_PACKAGES, LEFT_TO_HOST } from './adopted.ts';
import { agent } from './agent.ts';
import { awake } from './awake.ts';
import { base } from './base.ts';
import { clock } from './clock.ts';
import { consensus } from './consensus.ts';
import { container } from './container.ts';
import { gateway } from './gateway.ts';
import { hardware } from './hardware.ts';
import { home } from './home.ts';
import { jobLogins } from './job-logins.ts';
import { jupyterhub } from './jupyterhub.ts';
import { k3s } from './k3s.ts';
import type { BaseName, Layer } from './layer.ts';
import { manual } from './manual.ts';
import { mesh } from './mesh.ts';
import { mpi } from './mpi.ts';
import { network } from './network.ts';
import { nodeMetrics } from './node-metrics.ts';
import { nvidia } from './nvidia.ts';
import { roles } from './roles.ts';
import { slurm } from './slurm.ts';
import { quotaModule, virtual } from './virtual.ts';

/** What makes a node of a system that boots. */
const NODE = [
  accounts,
  accountTables,
  mesh,
  consensus,
  agent,
  manual,
  roles,
  nodeMetrics,
  gateway,
  slurm,
  accounting,
  mpi,
  k3s,
  home,
  jupyterhub,
  jobLogins,
  nvidia,
] as const;

/** What is installed on real machines. The live system of the medium is the same one, see live.ts. */
const METAL = [base, network, clock, awake, hardware, ...NODE] as const;

/** What each target is made of, in order: a later layer's file or unit replaces an earlier one's. */
const LAYERS = {
  qcow2: [base, network, clock, awake, virtual, quotaModule, ...NODE],
  // The same packages, so that both come from one tree.
  docker: [base, network, clock, awake, virtual, quotaModule, ...NODE, container],
  usb: METAL,
  iso: METAL,
} as const satisfies Record<string, readonly Layer[]>;

export const ALL_LAYERS: readonly Layer[] = [
  base,
  network,
  clock,
  awake,
  virtual,
  quotaModule,
  hardware,
  ...NODE,
  container,
];

/** Layers that a definition may leave out. */
const OPTIONAL_LAYERS = [
  'slurm',
  'accounting',
  'mpi',
  'k3s',
  'home',
  'jupyterhub',
  'job_logins',
  'nvidia',
] as const;
type Wanted = Readonly<Partial<Record<(typeof OPTIONAL_LAYERS)[number], boolean>>>;

export function layersFor(target: keyof typeof LAYERS, wanted: Wanted, base: BaseName): readonly Layer[] {
  const left = new Set<string>(OPTIONAL_LAYERS.filter((name) => !wanted[name]));
  if (!wanted.home) left.add(quotaModule.name);
  return LAYERS[target].filter((layer: Layer) => !left.has(layer.name) && !layer.notOn?.includes(base));
}

/** What a machine gets that keeps the system that it has: neither a boot chain nor a first start. */
export function adoptedLayers(wanted: Wanted, base: BaseName): readonly Layer[] {
  const own = { name: 'host', summary: 'what the agent needs of a system', packages: { all: HOST_PACKAGES } };
  return [
    { ...own, files: [], links: [], units: [], removes: [] },
    ...layersFor('qcow2', wanted, base)
      .filter((layer) => !IMAGE_ONLY.includes(layer))
      .map((layer) => ({ ...layer, files: layer.files.filter(({ path }) => !LEFT_TO_HOST.includes(path)) })),
  ];
}

/** The environment of notebooks is made inside an image; name services and logins stay the decision of the machine. */
const IMAGE_ONLY: readonly Layer[] = [
  base,
  network,
  clock,
  awake,
  virtual,
  quotaModule,
  accountTables,
  jupyterhub,
  jobLogins,
  nvidia,
];
