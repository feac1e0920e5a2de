import * as path from 'node:path';
import { children, clock, files, web } from '../../base/host.ts';
import { digestOfConfig } from '../../cluster/engine/child-units.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import type { Role, RoleContext } from '../../runtime/contract/workload.ts';
import { createAccess, HUB_ACCESS } from '../k3s/access.ts';
import { SERVER } from '../k3s/seats.ts';
import { CONTROLLER, SLURMD } from '../slurm/node.ts';
import { HUB_PORT, JUPYTER, renderHubSettings } from './config.ts';

const ROLE = 'jupyterhub';
const PYTHON = '/usr/lib/clusteros/jupyterhub/bin/python';
const CONFIG = '/usr/lib/clusteros/notebooks/jupyterhub_config.py';
const ANSWER_MS = 10_000;
const LOOK_MS = 10_000;
/** It reads two thousand files. */
const START_MS = 45_000;

/**
 * Notebooks for the accounts of the cluster: JupyterHub and its proxy on one node, each notebook a job of SLURM or a pod.
 * They go on when the hub's node is lost, and the next hub, which has the database of the last one, finds them again.
 */
export function createJupyterhub(): Role {
  const hasJobs = children.programExists(SLURMD);
  let found: readonly FoundCondition[] = [];
  /** Of the cluster key that the hub was told. */
  let told = '';
  let restartedMs = Number.NEGATIVE_INFINITY;
  const prepare = async (context: RoleContext): Promise<void> => {
    const { paths, address = '', selfArgv } = context;
    const settings = settingsOf(context);
    if (settings === undefined) return;
    const folder = path.join(paths.run, ROLE);
    await files.needFolder(folder, 0o750);
    const stateFolder = path.join(paths.state, ROLE);
    told = fingerprintIn(context);
    const text = renderHubSettings({ address, stateFolder, selfArgv, settings, hasJobs, fingerprint: told });
    await files.writeVolatile(path.join(folder, 'settings.json'), text, 0o640);
  };
  return {
    name: ROLE,
    placement: 'holder',
    program: PYTHON,
    ports: () => [
      { port: JUPYTER.port, protocol: 'tcp', audience: 'mesh', summary: 'notebooks (JupyterHub)' },
      {
        port: HUB_PORT,
        protocol: 'tcp',
        audience: 'mesh',
        summary: 'JupyterHub API, for notebooks',
        forPods: true,
      },
    ],
    serviceAddress: JUPYTER.address,
    hostName: 'jupyter',
    // It has the configuration of SLURM from there, or else its access to Kubernetes.
    requires: hasJobs ? 'slurm-node' : SERVER,
    state: { folder: ROLE },
    prepare,
    units: (context) => [
      {
        name: `role-${ROLE}`,
        // -I: nothing of a user's own, nor of the folder that it starts in.
        argv: [PYTHON, '-I', '-m', 'jupyterhub', `--config=${CONFIG}`],
        // A restart of the agent applies new settings.
        configDigest: digestOfConfig(context.fence, JSON.stringify(settingsOf(context) ?? {}), told),
      },
    ],
    async tend(context, signal) {
      const keepAccess = createAccess(clock.monotonicMs, HUB_ACCESS);
      const kubeconfig = path.join(context.paths.run, ROLE, 'kubeconfig');
      while (!signal.aborted) {
        if (fingerprintIn(context) !== told) {
          await context.restart(() => prepare(context));
          restartedMs = clock.monotonicMs();
        }
        const settings = context.view.get('facts')?.settings.settings;
        const hasPods = Boolean(settings?.workloads[ROLE].images.length);
        const hasQueue = context.view.get('registry')?.holders.some(({ role }) => role === CONTROLLER);
        const [mayStart, lack] = hasJobs ? [hasQueue, NO_QUEUE] : [hasPods, NO_IMAGE];
        found = mayStart === false ? [lack] : [];
        await context.report({
          summary: mayStart ? 'accepting logins' : `waiting for ${hasJobs ? 'SLURM' : 'an image'}`,
        });
        if (settings && hasPods) await keepAccess({ ...context, settings }, { kubeconfig });
        await clock.pause(LOOK_MS, signal);
      }
    },
    conditions: () => found,
    async health({ address = '' }) {
      if (clock.monotonicMs() - restartedMs < START_MS) return true;
      try {
        const status = await web.statusOf(`http://${address}:${JUPYTER.port}/hub/health`, ANSWER_MS);
        return status === 200 || `JupyterHub returned HTTP ${status}`;
      } catch (error) {
        return `JupyterHub does not answer: ${error instanceof Error ? error.message : String(error)}`;
      }
    },
    startMs: START_MS,
  };
}

const NO_QUEUE: FoundCondition = {
  code: 'jupyterhub.no-slurm',
  state: 'waiting',
  summary: `notebooks cannot start: no node holds ${CONTROLLER}`,
  endedBy: 'run node-agent status to see why no node takes the role',
};

const NO_IMAGE: FoundCondition = {
  code: 'jupyterhub.no-image',
  state: 'misconfigured',
  summary: 'notebooks cannot start: without SLURM they are pods, and no container image is configured',
  endedBy: `set workloads.${ROLE}.images`,
};

function settingsOf({ view }: Pick<RoleContext, 'view'>) {
  return view.get('facts')?.settings.settings?.workloads[ROLE];
}

function fingerprintIn({ view }: Pick<RoleContext, 'view'>): string {
  const key = view.get('clusterKey')?.current;
  return key === undefined ? '' : fingerprint(key);
}
