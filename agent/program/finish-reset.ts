import type { Log } from '../base/log.ts';
import type { Environment, Paths } from '../base/paths.ts';
import { unitsFor } from '../cluster/engine/choose-units.ts';
import { createMesh } from '../cluster/mesh/mesh.ts';
import { isResetRequested, performReset } from '../interface/operations/reset.ts';
import { installed } from '../runtime/contract/installed.ts';
import { portTable } from '../runtime/contract/ports.ts';
import { forgetAll } from '../runtime/node-workloads/node-units.ts';
import { NODE_WORKLOADS, ROLES, WORKLOADS } from '../workloads/workloads.ts';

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
  const mesh = createMesh({ paths, units, portsOf: (settings) => portTable(settings, WORKLOADS) });
  await performReset(
    paths,
    {
      // Asked for while the cluster could still be talked to, see `createDeparture`.
      leave: async () => {},
      'stop-engines': async () => {
        await Promise.all(ROLES.map(({ name }) => units.stop(`role-${name}`, STOP_MS)));
        for (const unit of ROLES.flatMap(({ otherUnits = [] }) => otherUnits))
          await units.stop(unit, STOP_MS);
        await forgetAll({ paths, units, log }, installed(NODE_WORKLOADS));
        await Promise.all((['etcd', 'serf'] as const).map((name) => units.stop(name, STOP_MS)));
      },
      'tear-down-mesh': () => mesh.tearDown(),
    },
    log,
  );
  log.info('reset this node: its state is removed');
}
