/** Stand-in for slots and bundles: staging takes no time, and a restart is a power cycle. Drain and turns are real. */
import { isInQuorum } from '../../../../agent/workloads/upgrade/node/gate.ts';
import { realMachine } from '../../../../agent/workloads/upgrade/node/machine.ts';

export function machineWithoutSlots(restart: () => void): typeof realMachine {
  return (context, ...rest) => {
    const running = () =>
      (context.get('workloads') ?? []).flatMap(({ name, state }) => (state === 'running' ? [name] : []));
    let isArmed = false;
    return {
      ...realMachine(context, ...rest),
      withoutSlots: undefined,
      stage: async () => 1,
      // Each node would read the processes of all nodes.
      hasJobs: async () => false,
      baseline: async () => ({ expected: running(), keptRoles: false }),
      async arm() {
        isArmed = true;
        restart();
      },
      isArmed: async () => isArmed,
      isShuttingDown: async () => false,
      gate: async (expected) =>
        isInQuorum(context)
          ? { unmet: expected.filter((name) => !running().includes(name)), isSystemUp: true }
          : { unmet: ['the quorum'], isSystemUp: false },
      commit: async () => {},
    };
  };
}
