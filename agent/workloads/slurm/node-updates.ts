/** What a node tells the controller about itself. */
import * as path from 'node:path';
import { expected } from '../../base/errors.ts';
import { commandLines } from '../../base/host.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import { hasRoom } from '../../runtime/contract/disk-space.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { NODE_SPOOL } from './config.ts';
import type { Ask } from './departed.ts';
import { hasRefusedNumber, isWholeAgain, LEFT, type NodeState, SHUTS_DOWN, stateOf } from './node-state.ts';
import { slurm } from './programs.ts';

interface OwnNode {
  readonly name: string;
  /** As the controller has it. */
  readonly state: NodeState;
  /** This is the first look since slurmd was started. */
  readonly isNew: boolean;
  readonly features: string;
  readonly context: Pick<NodeContext, 'isDraining'>;
}

/** When all machines shut down together, the controller may be gone already. */
const ANSWER_MS = 3_000;

/** Drain the node while it cannot run jobs, resume it afterwards, and keep its features current. */
export async function followNode(
  ask: Ask,
  { name, state, isNew, features, context }: OwnNode,
): Promise<void> {
  const update = (...changes: string[]) => ask('scontrol', 'update', `nodename=${name}`, ...changes);
  const isDrained = state.flags.includes('DRAIN');
  const room = await hasRoom(path.dirname(NODE_SPOOL), isDrained);
  // Every job that SLURM sent here would fail.
  if (room !== true && !isDrained) await update('state=drain', `reason=${room}`);
  // Its slurmd did not run when the drain began.
  else if (context.isDraining() && !isDrained) await update('state=drain', `reason=${SHUTS_DOWN}`);
  const isBack = isDrained && (state.reason?.startsWith(SHUTS_DOWN) || (isNew && state.reason === LEFT));
  const isFit = isWholeAgain(state, room) || (room === true && hasRefusedNumber(state));
  if (!context.isDraining() && (isBack || isFit)) await update('state=resume');
  // slurmctld saves its nodes after an update, but not after a registration: its successor would not know this one.
  if (isNew || state.features !== features)
    await update(`availablefeatures=${features}`, `activefeatures=${features}`);
}

/** See `NodeWorkload.drain`. The reason of an earlier drain stays, so that the next boot does not undo that one. */
export async function drainNode({ view }: NodeContext, signal: AbortSignal): Promise<readonly string[]> {
  const name = ownCardOf(view)?.name ?? '';
  const ask: Ask = (...argv) =>
    slurm(argv, { signal, timeoutMs: ANSWER_MS }).catch((error) => expected(error, 'program.'));
  const shown = await ask('scontrol', '--oneliner', 'show', 'node', name);
  if (shown !== undefined && !stateOf(shown).flags.includes('DRAIN')) {
    await ask('scontrol', 'update', `nodename=${name}`, 'state=drain', `reason=${SHUTS_DOWN}`);
  }
  const listed = shown && (await ask('squeue', '--all', '--noheader', `--nodelist=${name}`, '--format=%A'));
  const jobs = listed?.split('\n').filter(Boolean) ?? (await jobsWithProcesses());
  return jobs.map((job) => `job ${job}`);
}

/** All that is known without a controller. */
export async function jobsWithProcesses(): Promise<readonly string[]> {
  const jobs = (await commandLines()).flatMap(
    ({ parent }) => /^slurmstepd: \[(\d+)\./.exec(parent)?.[1] ?? [],
  );
  return [...new Set(jobs)];
}
