/** What SLURM says of this node. Unlike a shutdown, an upgrade never continues without its answer. */
import { expected } from '../../../base/errors.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import { stateOf } from '../../slurm/node-state.ts';
import { slurm } from '../../slurm/programs.ts';
import { isUp } from '../../slurm/recovery/retry.ts';

type Node = Pick<View, 'get'>;

export const SILENT_CONTROLLER = "SLURM's controller";

function runsSlurmd({ get }: Node): boolean {
  return get('workloads')?.some(({ name, state }) => name === 'slurm-node' && state === 'running') ?? false;
}

export function controllerAnswers(): Promise<boolean> {
  return isUp(ask);
}

/** Once it is resumed. Undefined without slurmd. */
export async function canRunJobs(node: Node): Promise<boolean | undefined> {
  if (!runsSlurmd(node)) return undefined;
  const flags = await flagsOf(node);
  const isAccepted = flags?.every(
    (flag) => !['DOWN', 'NOT_RESPONDING', 'INVALID_REG', 'UNKNOWN'].includes(flag),
  );
  return isAccepted === true && /^Slurmd PID/m.test((await ask('scontrol', 'show', 'slurmd')) ?? '');
}

/** What a restart would still interrupt: an srun or salloc here ends its job on other nodes. */
export async function slurmObstacles(node: Node): Promise<string[]> {
  const flags = await flagsOf(node);
  if (!flags?.includes('DRAIN')) return [SILENT_CONTROLLER];
  if (flags.some((flag) => ['ALLOCATED', 'MIXED', 'COMPLETING'].includes(flag)))
    return ['a job that is ending'];
  const listed = await ask(
    'squeue',
    '--all',
    '--noheader',
    '--states=RUNNING,SUSPENDED',
    '--Format=JobID:30,BatchFlag:4,AllocNodes:80',
  );
  if (listed === undefined) return [SILENT_CONTROLLER];
  const here = [ownCardOf(node)?.name, node.get('mesh')?.address];
  return [...listed.matchAll(/^(\d+) +0 +(\S+)/gm)].flatMap(([, job, from = '']) =>
    here.includes(from) || here.includes(from.split('.')[0]) ? [`interactive job ${job}`] : [],
  );
}

async function flagsOf(node: Node): Promise<readonly string[] | undefined> {
  const shown = await ask('scontrol', '--oneliner', 'show', 'node', ownCardOf(node)?.name ?? '');
  return shown === undefined ? undefined : stateOf(shown).flags;
}

function ask(...argv: [string, ...string[]]): Promise<string | undefined> {
  return slurm(argv).catch((error) => expected(error, 'program.'));
}
