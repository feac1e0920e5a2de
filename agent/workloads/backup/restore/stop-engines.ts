import { clock } from '../../../base/host.ts';
import type { StartContext } from '../../../runtime/contract/service.ts';
import type { NodeWorkload, Workload } from '../../../runtime/contract/workload.ts';
import { createNodeUnits } from '../../../runtime/node-workloads/node-units.ts';
import { loadStarted } from '../../../runtime/node-workloads/started.ts';
import { JOBS } from '../progress.ts';

const STOP_MS = 20_000;

/** Unlike a reset, it leaves the mesh up, and the volumes of pods on the disk. */
export async function stopEngines(
  { paths, units, log }: StartContext,
  workloads: readonly Workload[],
): Promise<void> {
  for (const job of JOBS) await units.stop(`node-${job}`, STOP_MS);
  for (const { name, otherUnits = [] } of workloads.filter((it) => it.placement === 'holder'))
    for (const unit of [`role-${name}`, ...otherUnits] as const) await units.stop(unit, STOP_MS);
  const started = await loadStarted(paths);
  const running = createNodeUnits({ units, started, log, nowMs: clock.monotonicMs, mayStart: () => false });
  for (const name of started.workloads().toReversed()) {
    const workload = workloads.find((it): it is NodeWorkload => it.placement === 'every' && it.name === name);
    await running.end(name, STOP_MS, workload?.cleanUp?.(paths));
  }
  for (const name of ['etcd', 'serf'] as const) await units.stop(name, STOP_MS);
}
