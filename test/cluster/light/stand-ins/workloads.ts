/** The workloads of a light node. SLURM's are real; the page and munge are stand-ins that run no program. */
import { clock } from '../../../../agent/base/host.ts';
import type { NodeWorkload, Role } from '../../../../agent/runtime/contract/workload.ts';
import { page } from '../../../../agent/workloads/page/workload.ts';
import { createSlurmController } from '../../../../agent/workloads/slurm/controller.ts';
import { NOT_LOOKED_AT } from '../../../../agent/workloads/slurm/hardware/hardware.ts';
import { createJobsHere } from '../../../../agent/workloads/slurm/jobs-here.ts';
import { munge } from '../../../../agent/workloads/slurm/munge/workload.ts';
import { CONTROLLER, createSlurmNode } from '../../../../agent/workloads/slurm/node.ts';
import { createHandOver } from '../../../../agent/workloads/slurm/receipts/hand-over.ts';
import { withReceipts } from '../../../../agent/workloads/slurm/slurm.ts';
import type { Machine } from '../machine.ts';
import type { Gossip } from './gossip.ts';

/** No more than any machine has: slurmd compares. */
const HARDWARE = { ...NOT_LOOKED_AT, processors: 1, memory: 1_024 };

/** No job runs, and two thousand starts of journalctl would stall their process for minutes. */
const NO_JOURNAL = { launchesHere: async () => ({ jobs: [], wholeMs: 0 }), runsHere: async () => [] };

/** Two looks at SLURM. */
const ATTENTION_MS = 18_000;

/** New for each boot, since workloads keep state. */
export function createWorkloads(
  { hasSlurm, tendsRarely, takesNoRoles }: Machine,
  gossip: Gossip,
): {
  roles: Role[];
  everywhere: NodeWorkload[];
} {
  const placed = (role: Role): Role => (takesNoRoles ? { ...role, isWanted: () => false } : role);
  const roles = [placed({ ...page, health: async () => true })];
  if (!hasSlurm) return { roles, everywhere: [] };
  const handOver = createHandOver();
  const slurmNode = withReceipts(
    createSlurmNode(
      clock.monotonicMs,
      createJobsHere(undefined, undefined, undefined, NO_JOURNAL),
      async () => HARDWARE,
    ),
    handOver,
  );
  return {
    roles: [...roles, placed(createSlurmController(handOver))],
    everywhere: [
      { name: munge.name, placement: munge.placement, units: munge.units },
      tendsRarely ? tendingRarely(slurmNode, gossip) : slurmNode,
    ],
  };
}

/**
 * The routine looks of a thousand nodes would take a core. These look only around a drain, and after a move of the controller
 * until it knows all of them: it may not have saved some.
 */
function tendingRarely(workload: NodeWorkload, gossip: Gossip): NodeWorkload {
  let fence: string | undefined;
  let untilMs = 0;
  let isUnsure = false;
  const living = () => gossip.members().filter(({ status }) => status === 'alive').length;
  return {
    ...workload,
    units(context) {
      const { fence: now = fence, numbers } = context.view.get('registry')?.reports?.[CONTROLLER] ?? {};
      const known = (numbers?.nodes_idle ?? 0) + (numbers?.nodes_drained ?? 0);
      isUnsure = (fence ?? now) !== now || (isUnsure && known < living());
      if (context.isDraining() || isUnsure) untilMs = clock.monotonicMs() + ATTENTION_MS;
      fence = now;
      return workload.units(context);
    },
    tend: async (context, signal) =>
      (clock.monotonicMs() < untilMs && (await workload.tend?.(context, signal))) || [],
  };
}
