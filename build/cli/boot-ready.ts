/** systemd is up long before the cluster is: `boot --run` waits until a job would be taken. */
import { count } from '../../agent/base/plural.ts';
import { bootLimitMs } from '../../qemu/booted.ts';
import type { Machine } from '../../qemu/machine.ts';
import { waitFor } from '../../qemu/wait.ts';
import { loadDefinition } from '../definition/load.ts';
import { type AgentStatus, freshIn, PRINT_STATUS } from '../docker/agents.ts';
import { OperatorError } from '../errors.ts';
import { clock } from '../host.ts';
import type { Context } from './context.ts';

/** Under emulation each look starts a program in a guest that needs its processor. */
const LOOK_EVERY_MS = { kvm: 500, tcg: 5_000 } as const;
const ANSWER_LIMIT_MS = 120_000;
/** The agent repairs most failures, such as a program that a busy machine ran too slowly. One that lasts this long stays. */
const LASTING_MS = { kvm: 30_000, tcg: 180_000 } as const;
const NOT_INSTALLED = 127;
const PRINT_NODES = ['sh', '-c', 'sinfo --noheader --Node --responding --format=%N'];

/**
 * Returns also when waiting does not help, and says so: the command may be meant to show why.
 *
 * @param nodes how many machines were started
 * @throws OperatorError `wait.hopeless`, `guest.*`, `interrupted`
 */
export async function waitForCluster(context: Context, machine: Machine, nodes: number): Promise<void> {
  const { signal, note } = context;
  const { node } = await loadDefinition(context.globals().definition);
  const expect = node.consensus?.expect ?? 1;
  if (2 * nodes <= expect) return note(`the cluster cannot form with ${nodes} of ${expect} expected nodes`);
  const { accel } = machine.spec;
  const ask = (argv: readonly string[]) => machine.guest.run(argv, { timeoutMs: ANSWER_LIMIT_MS });
  let told = '';
  const isHopeless = createPatience(LASTING_MS[accel]);
  const look = async () => {
    const status = freshIn((await ask(PRINT_STATUS)).stdout, Number.POSITIVE_INFINITY);
    const trouble = isHopeless(status, clock.monotonicMs());
    if (trouble !== undefined) {
      note(`${machine.name}  ${trouble}; running the command anyway`);
      return { done: true, value: undefined } as const;
    }
    const saw = await awaited(status, nodes, () => ask(PRINT_NODES));
    if (saw === undefined) return { done: true, value: undefined } as const;
    if (saw !== told) note(`${machine.name}  ${saw}`);
    told = saw;
    return { done: false, saw } as const;
  };
  try {
    const pace = { deadlineMs: bootLimitMs(accel), everyMs: LOOK_EVERY_MS[accel] };
    await waitFor('the cluster', look, { ...pace, signal, failFast: () => machine.trouble() });
  } catch (error) {
    if (!(error instanceof OperatorError) || error.code !== 'wait.timeout') throw error;
    note(`${error.message}; running the command anyway`);
  }
}

/** Fed with each status: why waiting does not help, or undefined while it may. */
export function createPatience(
  lastingMs: number,
): (status: AgentStatus | undefined, nowMs: number) => string | undefined {
  let failingSinceMs: number | undefined;
  return (status, nowMs) => {
    const trouble = status && troubleIn(status);
    failingSinceMs = trouble === undefined ? undefined : (failingSinceMs ?? nowMs);
    const lasts = nowMs - (failingSinceMs ?? nowMs) >= lastingMs;
    return lasts || status?.state === 'misconfigured' ? trouble : undefined;
  };
}

function troubleIn({ state, conditions, workloads }: AgentStatus): string | undefined {
  if (state === 'failed' || state === 'misconfigured') {
    const cause = conditions?.find((it) => it.state === state)?.summary;
    return `the node is ${state}${cause === undefined ? '' : `: ${cause}`}`;
  }
  const jobs = workloads?.find(({ name }) => name === 'slurm-node');
  return jobs?.state === 'failed' ? `SLURM has failed: ${jobs.reason}` : undefined;
}

type Sinfo = () => Promise<{ readonly exitCode: number | undefined; readonly stdout: string }>;

/** What is still to come; undefined when nothing is. */
export async function awaited(
  status: AgentStatus | undefined,
  nodes: number,
  sinfo: Sinfo,
): Promise<string | undefined> {
  if (status === undefined) return 'the node agent is starting';
  if (status.state !== 'ready') return `the node is ${status.state}`;
  const jobs = status.workloads?.find(({ name }) => name === 'slurm-node')?.state;
  if (jobs === 'unwanted') return undefined;
  if (jobs === 'waiting' || jobs === 'failed') return 'SLURM is starting';
  const { exitCode, stdout } = await sinfo();
  if (exitCode === NOT_INSTALLED) return undefined;
  const known = exitCode === 0 ? new Set(stdout.split('\n').filter(Boolean)).size : 0;
  return known >= nodes ? undefined : `SLURM has ${known} of ${count(nodes, 'node')}`;
}
