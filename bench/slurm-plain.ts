import { clock } from '../build/host.ts';
import type { DockerCluster } from '../test/cluster/docker/cluster.ts';
import type { DockerMachine } from '../test/cluster/docker/machine.ts';
import { queueOn } from '../test/cluster/slurm/ledger.ts';
import { eventually } from '../test/cluster/waits.ts';

const CONFIG = '/run/clusteros/slurm';
const COPY = '/run/bench-slurm';
const ADDRESS = '10.42.255.2/32';
const UNIT = 'bench-slurmctld';
/** Where sbatch finds it. A plain SLURM keeps no receipts, which are the end of that file. */
const FILTER = '/var/spool/slurmd/conf-cache/cli_filter.lua';
const WITHOUT_RECEIPTS = `sed -i '/^-- Receipts:/,$d' ${FILTER} ${COPY}/cli_filter.lua`;
/** Agents that have just started have more to do than later. */
const SETTLED_MS = 30_000;
const SOON = { deadlineMs: 900_000, everyMs: 100 };

/** The same state, configuration and nodes, without agents: slurmctld as a unit of its own. */
export async function plainly<T>(
  { machines }: DockerCluster,
  holder: DockerMachine,
  work: () => Promise<T>,
): Promise<T> {
  const running = machines.filter(({ on }) => on);
  await holder.must(['cp', '--archive', CONFIG, COPY]);
  // This one last: to the others the service address stays where it is.
  for (const machine of running) if (machine !== holder) await stopAgent(machine);
  await stopAgent(holder);
  await holder.must(['ip', 'address', 'replace', ADDRESS, 'dev', 'wg0']);
  try {
    await holder.must(['sh', '-c', WITHOUT_RECEIPTS]);
    await startPlain(holder);
    return await work();
  } finally {
    await holder.must(['systemctl', 'stop', UNIT]);
    await holder.must(['ip', 'address', 'delete', ADDRESS, 'dev', 'wg0']);
    await holder.must(['rm', '-rf', COPY]);
    await holder.must(['sh', '-c', `cat ${CONFIG}/cli_filter.lua >${FILTER}`]);
    await Promise.all(running.map((machine) => machine.startAgent()));
    await eventually('the role is back', () => queueOn(holder), SOON);
    await clock.pause(SETTLED_MS);
  }
}

/** systemd cancels the stop of an agent that is about to start a role, which another node has just released. */
const stopAgent = (machine: DockerMachine) =>
  eventually(`the agent of ${machine.name} has ended`, () => machine.stopAgent().then(() => true), SOON);

/** From the start of slurmctld with the queue that it has to its first answer, in ms. */
export async function restartPlain(holder: DockerMachine): Promise<number> {
  await holder.must(['systemctl', 'stop', UNIT]);
  return startPlain(holder);
}

/** Measured on the machine itself: starting a program in a container takes long. */
const START = `began=$(date +%s%N)
"$@"
until timeout 2 squeue >/dev/null 2>&1; do sleep 0.02; done
echo $((($(date +%s%N) - began) / 1000000))`;

async function startPlain(on: DockerMachine): Promise<number> {
  const properties = [
    'RuntimeDirectory=slurmctld',
    // The folder above the state is the agent's alone.
    'TemporaryFileSystem=/var/lib/clusteros:ro',
    'BindPaths=/var/lib/clusteros/slurm',
    // As much of a busy processor as the agent's unit for slurmctld gets.
    'CPUWeight=500',
  ];
  const unit = [`--unit=${UNIT}`, '--uid=slurm', ...properties.map((line) => `--property=${line}`)];
  const program = ['/usr/sbin/slurmctld', '-D', '-f', `${COPY}/slurm.conf`];
  const words = ['systemd-run', '--quiet', ...unit, ...program];
  return Number(await on.must(['sh', '-euc', START, 'sh', ...words], { timeoutMs: SOON.deadlineMs }));
}
