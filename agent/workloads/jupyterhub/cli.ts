import { processes } from '../../base/host.ts';
import type { Context, Options } from '../../interface/cli/context.ts';

/** In images with the layer `jupyterhub`; made by build/notebooks/proxy.ts. */
const PROXY = '/usr/lib/clusteros/jupyterhub/proxy/bin/proxy.mjs';

/** JupyterHub's proxy, which is a program for Node: the agent has one inside. JupyterHub starts it. */
export async function notebookProxy(_: Context, __: Options, words: readonly string[]): Promise<void> {
  processes.runModule(PROXY, words);
}
