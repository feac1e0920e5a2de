/** SLURM's part of an upgrade, by its own programs, which every release has. Each function returns what is still lacking. */
import { type NodeState, stateOf } from '../../../agent/workloads/slurm/node-state.ts';
import type { RunResult } from '../../host.ts';
import type { Engine } from '../engine.ts';
import type { RunningNode } from '../spec.ts';

type Node = Pick<RunningNode, 'name' | 'container'>;

/** Tells our drain from an operator's, which stays. */
const REASON = 'clusteros-build cluster upgrade';
const MOST_NAMED = 5;

export async function drain(engine: Engine, node: Node): Promise<string | undefined> {
  const state = await slurmState(engine, node);
  if (typeof state !== 'object') return state;
  if (!state.flags.includes('DRAIN')) {
    const failure = await update(engine, node, 'state=drain', `reason=${REASON}`);
    if (failure !== undefined) return failure;
  }
  const queue = await on(
    engine,
    node,
    'squeue',
    '--all',
    '--noheader',
    `--nodelist=${node.name}`,
    '--format=job %i of %u',
  );
  const jobs = queue.stdout.split('\n').filter(Boolean);
  const more = jobs.length > MOST_NAMED ? ` and ${jobs.length - MOST_NAMED} more` : '';
  return (
    failureOf(queue) ??
    (jobs.length === 0 ? undefined : `${node.name} runs ${jobs.slice(0, MOST_NAMED).join(', ')}${more}`)
  );
}

export async function resume(engine: Engine, node: Node): Promise<string | undefined> {
  const state = await slurmState(engine, node);
  if (typeof state !== 'object') return state;
  // SLURM keeps the reason of a node that was resumed while it ran a job.
  return state.flags.includes('DRAIN') && state.reason?.startsWith(REASON)
    ? update(engine, node, 'state=resume')
    : undefined;
}

/** Whether the node could take jobs, were it not drained. */
export async function slurmdFault(engine: Engine, node: Node): Promise<string | undefined> {
  const state = await slurmState(engine, node);
  if (typeof state !== 'object') return state;
  const fault = state.flags.find((flag) => ['NOT_RESPONDING', 'INVALID_REG'].includes(flag));
  if (fault !== undefined) return `SLURM shows ${node.name} as ${fault}`;
  const { exitCode } = await on(engine, node, 'systemctl', 'is-active', 'clusteros-node-slurm.service');
  return exitCode === 0 ? undefined : `slurmd is not running on ${node.name}`;
}

/** @returns undefined for a node that SLURM does not have; a string says why there is no answer */
async function slurmState(engine: Engine, node: Node): Promise<NodeState | string | undefined> {
  const shown = await on(engine, node, 'scontrol', '--oneliner', 'show', 'node', node.name);
  if (shown.stdout.includes(`Node ${node.name} not found`)) return undefined;
  return failureOf(shown) ?? stateOf(shown.stdout);
}

async function update(engine: Engine, node: Node, ...changes: string[]): Promise<string | undefined> {
  return failureOf(await on(engine, node, 'scontrol', 'update', `nodename=${node.name}`, ...changes));
}

function on(engine: Engine, { container }: Node, ...argv: string[]): Promise<RunResult> {
  return engine.try(['exec', container, 'timeout', '20', ...argv]);
}

function failureOf({ exitCode, stdout, stderr }: RunResult): string | undefined {
  return exitCode === 0
    ? undefined
    : `a SLURM command failed: ${`${stderr}${stdout}`.trim().split('\n')[0] || 'timeout'}`;
}
