import { allCardsOf } from '../../../cluster/discovery/own-card.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { Ask } from '../departed.ts';
import { aliveNodes } from './nodes.ts';

/** slurmctld asks all nodes to report three seconds after its start. One that is later does not delay the others. */
const [REPORTS_MS, AGAIN_MS] = [6_000, 100];

/**
 * Wait until the live nodes have reported their jobs. The restored state has the others as they were, the former
 * controller's machine too: a job that SLURM sent there would be lost. So they get none until they answer.
 */
export async function awaitReports(view: RoleContext['view'], ask: Ask, signal: AbortSignal): Promise<void> {
  let silent: readonly string[] = [];
  const haveReported = async () => {
    const shown = await ask('scontrol', '--oneliner', 'show', 'nodes');
    if (shown === undefined) return false;
    silent = unreportedIn(shown);
    const [alive, names] = [aliveNodes(view), new Set(silent)];
    return !allCardsOf(view).some(({ id, name }) => names.has(name) && alive.has(id));
  };
  await until(haveReported, REPORTS_MS, signal, AGAIN_MS);
  if (silent.length > 0) await ask('scontrol', 'update', `nodename=${silent.join()}`, 'state=NoResp');
}

/** Names of the nodes that this slurmctld has not heard of. Pure. */
function unreportedIn(shown: string): readonly string[] {
  return [...shown.matchAll(/^NodeName=(\S+) .* SlurmdStartTime=None /gm)].map(([, name = '']) => name);
}

/** @returns whether slurmctld has answered each time */
export async function openPartitions(ask: Ask): Promise<boolean> {
  const shown = await ask('sinfo', '--noheader', '--format=%R');
  for (const name of new Set(shown?.split('\n').filter(Boolean))) {
    if ((await ask('scontrol', 'update', `partitionname=${name}`, 'state=UP')) === undefined) return false;
  }
  return shown !== undefined;
}
