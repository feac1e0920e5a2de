import { defineLayer } from '../folder.ts';

/** JupyterHub's virtual environment and its proxy: build/notebooks/environment.ts. */
export const JUPYTERHUB_FOLDER = '/usr/lib/clusteros/jupyterhub';

/**
 * Notebooks for the accounts of the cluster, as jobs of SLURM or as pods. The agent starts the hub.
 *
 * - jupyterhub_config.py and clusteros_*.py run in the process of the hub. What the agent decides is in settings.json.
 * - notebook_helper.py is the only part that runs as root.
 * - The rights and volumes of pods are in agent/workloads/k3s/grants.ts.
 */
export const jupyterhub = defineLayer(new URL('./files', import.meta.url), {
  name: 'jupyterhub',
  summary: 'JupyterHub and JupyterLab: notebooks that run as jobs of SLURM, or as pods',
  notOn: ['debian-12'],
  // Its Python comes with cloud-init, and the rest from PyPI.
  packages: {},
  units: [{ unit: 'clusteros-notebooks.socket', state: 'enabled', wantedBy: 'sockets.target' }],
  users: ['clusteros-jupyterhub'],
});
