import { unitsFor } from '../engine/choose-units.ts';
import type { Log } from '../log.ts';
import { createMesh } from '../mesh/mesh.ts';
import { forgetAll } from '../node-workloads/node-units.ts';
import type { Environment, Paths } from '../paths.ts';
import { installed } from '../workloads/installed.ts';
import { portTable } from '../workloads/ports.ts';
import { DATABASE_UNIT } from '../workloads/slurm-accounting/workload.ts';
import { NODE_WORKLOADS, ROLES } from '../workloads/workloads.ts';
import { isResetRequested, performReset } from './reset.ts';

const STOP_MS = 10_000;

interface ResetInputs {
  readonly paths: Paths;
  readonly environment: Environment;
  readonly log: Log;
}

/**
 * Perform a pending reset now, before anything is read, even if a power cut interrupted it.
 *
 * @throws AgentError when engines cannot be stopped or the state cannot be removed; the next start goes on there
 */
export async function finishReset({ paths, environment, log }: ResetInputs): Promise<void> {
  if (!(await isResetRequested(paths))) return;
  const units = unitsFor(paths, environment);
  const mesh = createMesh({ paths, units, portsOf: portTable });
  await performReset(
    paths,
    {
      // Asked for while the cluster could still be talked to, see `createDeparture`.
      leave: async () => {},
      'stop-engines': async () => {
        await Promise.all(ROLES.map(({ name }) => units.stop(`role-${name}`, STOP_MS)));
        await units.stop(DATABASE_UNIT, STOP_MS);
        await forgetAll({ paths, units, log }, installed(NODE_WORKLOADS));
        await Promise.all((['etcd', 'serf'] as const).map((name) => units.stop(name, STOP_MS)));
      },
      'tear-down-mesh': () => mesh.tearDown(),
    },
    log,
  );
  log.info('reset this node: its state is removed');
}
