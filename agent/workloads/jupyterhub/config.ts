/** What JupyterHub is configured with; the rest is in image-layers/jupyterhub/files/usr/lib/clusteros/notebooks/. Pure. */
import type { Settings } from '../../base/config/settings.ts';

/** 10.42.255.5:8000 */
export const JUPYTER = { address: 5, port: 8000 } as const;
/** Notebooks ask it who their visitors are. */
export const HUB_PORT = 8081;

interface HubInputs {
  /** The service address. */
  readonly address: string;
  readonly stateFolder: string;
  /** How the agent starts itself. */
  readonly selfArgv: readonly string[];
  readonly settings: Settings['workloads']['jupyterhub'];
  /** Whether the image has SLURM. */
  readonly hasJobs: boolean;
  /** Of the cluster key. With another one the hub replaces its own secrets. */
  readonly fingerprint: string;
}

/** JSON, which jupyterhub_config.py reads. */
export function renderHubSettings({
  address,
  stateFolder,
  selfArgv,
  settings,
  hasJobs,
  fingerprint,
}: HubInputs): string {
  const { cores, memory, hours, idle, images, administrators } = settings;
  const document = {
    address,
    port: JUPYTER.port,
    hubPort: HUB_PORT,
    state: stateFolder,
    // What follows are options of the proxy, which JupyterHub adds.
    proxy: [...selfArgv, 'notebook-proxy', '--'],
    limits: { cores, memory, hours },
    images,
    administrators,
    hasJobs,
    fingerprint,
    idleSeconds: idle * 60,
  };
  return `${JSON.stringify(document, undefined, 2)}\n`;
}
