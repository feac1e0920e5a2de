import type { Labels } from '../../base/config/labels.ts';
import { barredIn } from '../../cluster/consensus/barred.ts';
import type { View } from '../../cluster/engine/controller.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import { mayPlace } from '../contract/placement.ts';
import type { Role, Workload } from '../contract/workload.ts';

/** The holder, and two copies. */
const WITH_STATE = 3;

/**
 * Ids of the core nodes, sorted: the members of etcd, nodes that an operator has labelled `core=yes`, nodes with secrets or
 * the state of a workload, and as many more as a role needs whose settings exclude those. Each node decides this from its
 * own view, and a node has the core secret only if a core node agrees. Pure.
 */
export function coreNodesOf(view: Pick<View, 'get'>, workloads: readonly Workload[]): readonly string[] {
  const { voters = [], learners = [], joining = [] } = view.get('consensus') ?? {};
  const { holders = [], labels: changes = {}, evicted = [] } = view.get('registry') ?? {};
  const settings = view.get('facts')?.settings.settings;
  const labels = nodeLabels(view.get('registry'));
  const barred = barredIn(view);
  const roles = workloads.filter((it): it is Role => it.placement === 'holder');
  const holderOf = ({ name }: Role) => holders.find(({ role }) => role === name)?.id;
  const core = new Set([
    ...[...voters, ...learners, ...joining],
    // A node writes the labels of its settings itself.
    ...Object.keys(changes).filter((id) => changes[id]?.core === 'yes'),
    ...workloads.flatMap(({ coreNodes }) => coreNodes?.(view) ?? []),
    ...roles.flatMap((role) => (role.state && holderOf(role)) ?? []).filter((id) => !barred.has(id)),
  ]);
  const alive = new Set(
    view.get('gossip')?.members.flatMap(({ id, status }) => (status === 'alive' ? [id] : [])),
  );
  for (const role of roles) {
    if (settings === undefined || role.isWanted?.(settings) === false) continue;
    const fits = (its: Labels) =>
      [role.name, role.requires ?? role.name].every(
        (name) => mayPlace(name, settings.workloads[name], its) === true,
      );
    const fit = [...labels].flatMap(([id, its]) => (fits(its) ? [id] : []));
    // The voters serve a role that fits everywhere.
    if (fit.length === labels.size) continue;
    const have = fit.filter((id) => core.has(id) && alive.has(id)).length;
    const spare = fit
      .filter((id) => !core.has(id) && alive.has(id) && !barred.has(id))
      .sort((a, b) => Number(b === holderOf(role)) - Number(a === holderOf(role)));
    for (const id of spare.slice(0, Math.max(0, (role.state ? WITH_STATE : 1) - have))) core.add(id);
  }
  return [...core].filter((id) => !evicted.includes(id)).sort();
}
