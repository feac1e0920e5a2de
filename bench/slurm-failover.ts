import assert from 'node:assert/strict';
import * as z from 'zod';
import { KEYS } from '../agent/base/records/keys.ts';
import { clock } from '../build/host.ts';
import type { DockerCluster } from '../test/cluster/docker/cluster.ts';
import type { DockerMachine } from '../test/cluster/docker/machine.ts';
import { settled } from '../test/cluster/forming.ts';
import { etcdctl, holderOf } from '../test/cluster/leadership.ts';
import { eventually } from '../test/cluster/waits.ts';
import { median, seconds } from './figures.ts';
import { plainly, restartPlain } from './slurm-plain.ts';

const ROLE = 'slurm-controller';
const PENDING = 1_000;
/** The last beat before a power cut is up to a fifth of a lease old. */
const ROUNDS = 5;
const LONG = { timeoutMs: 900_000 };
/** A lease that the timers shorten does so after the old one, and after a minute of calm. */
const AGREED = { deadlineMs: 300_000, everyMs: 1_000 };

export interface Failover {
  readonly totalMs: number;
  /** As the role's key had it when the power went. */
  readonly leaseMs: number;
  /** Of a plain slurmctld with the same queue. */
  readonly startMs: number;
}

/** From the power cut of the holder to the first answer of the queue to another machine: the middle round. */
export async function measureFailover(
  cluster: DockerCluster,
  say: (line: string) => void,
): Promise<Failover> {
  const { machines } = cluster;
  const fill = `for i in $(seq ${PENDING}); do sbatch --hold --output=/dev/null --mem=10 --wrap=true >/dev/null; done`;
  await (await holderOf(machines, ROLE)).must(['bash', '-c', fill], LONG);
  const rounds: Omit<Failover, 'startMs'>[] = [];
  for (let round = 0; round < ROUNDS; round += 1) rounds.push(await cutPower(machines, say));
  const last = await holderOf(machines, ROLE);
  const starts = await plainly(cluster, last, async () => {
    const times = [];
    for (let round = 0; round < ROUNDS; round += 1) times.push(await restartPlain(last));
    return times;
  });
  const [middle] = rounds
    .toSorted((one, other) => one.totalMs - one.leaseMs - (other.totalMs - other.leaseMs))
    .slice(Math.floor(ROUNDS / 2));
  assert.ok(middle);
  return { ...middle, startMs: median(starts) };
}

async function cutPower(machines: readonly DockerMachine[], say: (line: string) => void) {
  const holder = await holderOf(machines, ROLE);
  const witness = machines.find((machine) => machine !== holder) ?? holder;
  const leaseMs = await leaseInForce(machines, witness);
  // All containers have the clock of this machine.
  const cutMs = clock.wallClock().getTime();
  await holder.powerCut();
  const totalMs = Number(await witness.must(['sh', '-c', FIRST_ANSWER], LONG)) - cutMs;
  say(`answered ${seconds(totalMs)} s after the power cut, with a lease of ${seconds(leaseMs)} s`);
  await holder.powerOn();
  await settled(machines, AGREED);
  // The partitions open when the recovery is over.
  await witness.must(['srun', 'true'], LONG);
  return { totalMs, leaseMs };
}

/**
 * When the first squeue was answered, in ms since the epoch. One that began before the move rests for seconds between its
 * tries, so another one begins four times a second.
 */
const FIRST_ANSWER = `answers=$(mktemp)
until [ -s "$answers" ]; do
  (timeout 5 squeue --states=RUNNING && date +%s%3N >>"$answers") >/dev/null 2>&1 &
  sleep 0.25
done
head -n 1 "$answers"`;

/** Wait until the role's key has the lease that all nodes go by. @returns ms */
async function leaseInForce(machines: readonly DockerMachine[], witness: DockerMachine): Promise<number> {
  const record = z.object({ lease: z.number() });
  return eventually(
    'the role has the lease of the timers',
    async () => {
      const value = await witness.must(etcdctl(witness, ['get', '--print-value-only', KEYS.role(ROLE)]));
      const { lease } = record.parse(JSON.parse(value));
      const all = await Promise.all(machines.map((machine) => machine.agentStatus()));
      const wanted = all.map(({ timers }) => timers?.leaseSeconds);
      if (wanted.some((seconds) => seconds !== lease)) throw new Error(`${lease} s, and not ${wanted}`);
      return lease * 1_000;
    },
    AGREED,
  );
}
