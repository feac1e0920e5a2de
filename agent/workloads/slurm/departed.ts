import { LEFT, stateOf } from './node-state.ts';

/** Of SLURM's, with the controller's own configuration. */
export type Ask = (...argv: [string, ...string[]]) => Promise<string | undefined>;

/** `squeue --format` for {@link nodeLists}: nodes that a job asks for, has, and does not want. */
const NODES_OF_JOBS = '%n|%N|%x';
/** Of one argument, see execve(2). */
const MOST_BYTES = 100_000;

interface Known {
  readonly name: string;
  /** In the mesh. */
  readonly address: string;
}

/**
 * Remove former members from SLURM. A node that answers stays, and so does one that a job names. But a renamed member
 * still answers under its former name, and refuses every job that is sent to it by that name. Its former name may still
 * have an owner: a machine that was installed again, and then renamed, had it from another identity.
 *
 * @param known to SLURM
 * @param members by name
 * @param called what the node with a mesh address calls itself
 */
export async function removeDeparted(
  ask: Ask,
  known: readonly Known[],
  members: ReadonlySet<string>,
  called: ReadonlyMap<string, string>,
): Promise<void> {
  const renamed = ({ name, address }: Known) => (called.get(address) ?? name) !== name;
  const departed = known.filter((node) => !members.has(node.name) || renamed(node));
  if (departed.length === 0) return;
  const needed = await namedByJobs(ask);
  if (needed === undefined) return;
  // One command for all: each takes slurmctld's locks, and a whole rack may have left.
  const listOf = (nodes: readonly Known[]) => nodes.map(({ name }) => name).join();
  const lines = (await ask('scontrol', '--oneliner', 'show', 'node', listOf(departed)))?.split('\n') ?? [];
  const shown = new Map(lines.map((line) => [/^NodeName=(\S+)/.exec(line)?.[1], line]));
  const [deleted, drained]: [Known[], Known[]] = [[], []];
  for (const node of departed.filter(({ name }) => shown.has(name))) {
    const { flags, reason } = stateOf(shown.get(node.name) ?? '');
    // A last sign of life may have come after it left.
    const isGone = flags.includes('DOWN') || (flags.includes('DRAIN') && reason === LEFT);
    if (!needed.has(node.name) && (isGone || renamed(node))) deleted.push(node);
    else if (renamed(node) && !flags.includes('DRAIN')) drained.push(node);
  }
  if (deleted.length > 0) await ask('scontrol', 'delete', `nodename=${listOf(deleted)}`);
  if (drained.length > 0)
    await ask('scontrol', 'update', `nodename=${listOf(drained)}`, 'state=drain', `reason=${LEFT}`);
}

/**
 * SLURM records the hardware of a node when it first sees it, and never updates it. So SLURM must forget the node,
 * which then registers as a new one.
 *
 * @returns false when a job names the node, or SLURM refuses
 */
export async function forgetNode(ask: Ask, name: string): Promise<boolean> {
  const needed = await namedByJobs(ask);
  if (needed === undefined || needed.has(name)) return false;
  return (await ask('scontrol', 'delete', `nodename=${name}`)) !== undefined;
}

/** SLURM would end these jobs at its next start if it did not know the node. */
async function namedByJobs(ask: Ask): Promise<ReadonlySet<string> | undefined> {
  const jobs = await ask('squeue', '--all', '--noheader', `--format=${NODES_OF_JOBS}`);
  if (jobs === undefined) return undefined;
  const lists = nodeLists(jobs);
  if (lists.length > MOST_BYTES) return undefined;
  const named = lists === '' ? '' : await ask('scontrol', 'show', 'hostnames', lists);
  return named === undefined ? undefined : new Set(named.split('\n'));
}

/** Every list once, as one: `node1,node[3-5]`. Pure. */
export function nodeLists(shown: string): string {
  const lists = shown.split(/[\n|]/).map((text) => text.trim());
  return [...new Set(lists)].filter((list) => list !== '' && list !== '(null)').join(',');
}
