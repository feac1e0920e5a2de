/** What happens to the machine that has the controller, and what its owner does about it. */
import { clock } from '../../../build/host.ts';
import type { DockerMachine } from '../docker/machine.ts';
import { holderOf } from '../leadership.ts';

export interface Fault {
  /** After the name of the machine: `node1 lost its power`. */
  readonly what: string;
  /** @param all machines of the cluster */
  strike(machine: DockerMachine, all: readonly DockerMachine[]): Promise<unknown>;
  mend(machine: DockerMachine): Promise<unknown>;
}

const itself = async () => {};

export const POWER: Fault = {
  what: 'lost its power',
  strike: (machine) => machine.powerCut(),
  mend: (machine) => machine.powerOn(),
};

/** Suspends its agent. slurmctld goes on until the lease ends. */
export function stopCopying(machine: DockerMachine): Promise<string> {
  return machine.must(['systemctl', 'kill', '--kill-whom=main', '--signal=STOP', 'node-agent']);
}

/** No copy of the state has the jobs of the last second: only the node that submitted them does. */
export const POWER_UNCOPIED: Fault = {
  what: 'stopped copying its state, and lost its power',
  async strike(machine) {
    await stopCopying(machine);
    await clock.pause(1_000);
    await machine.powerCut();
  },
  mend: POWER.mend,
};

export const CRASH: Fault = {
  what: 'had its slurmctld killed',
  strike: (machine) =>
    machine.must(['systemctl', 'kill', '--signal=KILL', 'clusteros-role-slurm-controller']),
  mend: itself,
};

/** To slurmd alone: its jobs go on. */
export function signalSlurmd(
  machine: DockerMachine,
  signal: 'HUP' | 'STOP' | 'CONT' | 'KILL',
): Promise<string> {
  return machine.must([
    'systemctl',
    'kill',
    '--kill-whom=main',
    `--signal=${signal}`,
    'clusteros-node-slurm',
  ]);
}

export const FAULTS: readonly Fault[] = [
  POWER,
  POWER_UNCOPIED,
  CRASH,
  {
    what: 'had its agent killed',
    strike: (machine) => machine.killAgent(),
    // By systemd.
    mend: itself,
  },
  {
    what: 'had its agent suspended',
    async strike(machine, all) {
      await machine.kill('node-agent', 'SIGSTOP');
      // Its slurmctld answers until the lease ends.
      await holderOf(
        all.filter((other) => other !== machine),
        'slurm-controller',
      );
    },
    mend: (machine) => machine.kill('node-agent', 'SIGCONT'),
  },
  {
    what: 'had its cable out',
    strike: (machine) => machine.setCable(false),
    mend: (machine) => machine.setCable(true),
  },
];
