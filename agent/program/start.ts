import { clock, processes } from '../base/host.ts';
import { createLog } from '../base/log.ts';
import { serviceManager } from '../base/systemd.ts';
import { VERSION } from '../base/version.ts';
import { unitsFor } from '../cluster/engine/choose-units.ts';
import { AGAIN } from '../cluster/engine/controller.ts';
import { refuseSecondAgent } from '../interface/api/server.ts';
import type { Context, Options } from '../interface/cli/context.ts';
import { SERVICES } from '../workloads/workloads.ts';
import { startCluster } from './assemble.ts';
import { runDaemon } from './daemon.ts';
import { finishReset } from './finish-reset.ts';

/**
 * Runs until the process gets a signal. After a reset or a return to the cluster, the agent restarts within the
 * process.
 */
export async function start(
  { environment, paths, print }: Context,
  { json = false }: Options,
): Promise<void> {
  // Before a reset or a controller touches the state and the engines of the first.
  await refuseSecondAgent(paths);
  const stop = processes.stopSignal();
  const log = createLog({ write: (line) => print('stderr', line), format: json ? 'json' : 'text' });
  const manager = serviceManager(environment);
  log.info('starting', { version: VERSION, pid: processes.self().pid });
  while (!stop.aborted) {
    const alive = clock.every(manager.watchdogMs ?? 60_000, () => void manager.notify('WATCHDOG=1'));
    await finishReset({ paths, environment, log });
    for (const service of SERVICES)
      await service.beforeStart?.({ paths, log, units: unitsFor(paths, environment) });
    alive();
    const round = new AbortController();
    const end = AbortSignal.any([stop, round.signal]);
    const again = () => round.abort(AGAIN);
    const cluster = await startCluster({ paths, environment, log, manager, stop: end, again });
    await runDaemon({ paths, environment, log, manager, stop: end, cluster });
  }
  // Calls to voters that do not answer would keep the process for as long as they may take.
  processes.endNow(0);
}
