/** slurmctld saves a node some time after its registration, and its successor would refuse each job that names that node. */
import { allCardsOf } from '../../../cluster/discovery/own-card.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import type { Ask } from '../departed.ts';

/** The answer is true when the node's slurmd is about to register. */
export const REGISTER_HERE = 'slurm-register';

const [REGISTER_MS, AGAIN_MS] = [10_000, 100];

/** Have the nodes register that run slurmd and are unknown to this slurmctld. @param ids of the nodes that answer */
export async function registerUnsavedNodes(
  context: Pick<RoleContext, 'ask' | 'view'>,
  ids: readonly string[],
  ask: Ask,
  signal: AbortSignal,
): Promise<void> {
  const answering = new Set(ids);
  let lacking = allCardsOf(context.view).filter(({ id }) => answering.has(id));
  const areKnown = async () => {
    const shown = await ask('sinfo', '--noheader', '--Node', '--partition=all', '--format=%N');
    const known = new Set(shown?.split('\n'));
    lacking = lacking.filter(({ name }) => !known.has(name));
    return lacking.length === 0;
  };
  if (await areKnown()) return;
  const answers = await Promise.all(lacking.map(({ id }) => context.ask(REGISTER_HERE, [id])));
  lacking = lacking.filter((_, at) => answers[at]?.[0] === true);
  await until(areKnown, REGISTER_MS, signal, AGAIN_MS);
}
