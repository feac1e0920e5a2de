import { coreKeysOf } from '../../node/identity/key-uses.ts';
import type { View } from '../engine/controller.ts';
import { nodeLabels } from '../registry/node-labels.ts';

/** Ids of the nodes that a closed cluster never promotes: those with the label `core=no`, or an older agent. Pure. */
export function barredIn({ get }: Pick<View, 'get'>): ReadonlySet<string> {
  const key = get('clusterKey');
  if (key === undefined || coreKeysOf(key).length === 0) return new Set();
  const labels = nodeLabels(get('registry'));
  const { voters = [], learners = [], joining = [] } = get('consensus') ?? {};
  // The labels of a node that has not registered yet are unknown.
  const unfit = (get('cards') ?? []).filter(
    ({ card: { id, knowsCore } }) =>
      ![...voters, ...learners, ...joining].includes(id) && !(knowsCore && labels.has(id)),
  );
  return new Set([
    ...unfit.map(({ card }) => card.id),
    ...[...labels].flatMap(([id, { core }]) => (core === 'no' ? [id] : [])),
  ]);
}
