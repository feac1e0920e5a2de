import { HOME_STORE, MOUNT_HOME } from '../../base/config/home.ts';
import { digestOfConfig } from '../../cluster/engine/child-units.ts';
import type { NodeContext, NodeUnit } from '../../runtime/contract/workload.ts';
import { type HomeRecord, stepOf } from './move.ts';
import type { HomePlan, KnownNode } from './plan.ts';

export interface Situation extends Pick<NodeContext, 'me' | 'address' | 'settings'> {
  readonly record: HomeRecord;
  readonly revision: string;
  readonly nodes: readonly KnownNode[];
}

const SCRIPTS = '/usr/lib/clusteros';
/** An older image lacks it. */
export const GATHER_HOMES = `${SCRIPTS}/gather-homes`;

/** Pure. */
export function homeUnits(plan: Extract<HomePlan, { act: 'serve' | 'mount' }>, it: Situation): NodeUnit[] {
  const { move, former } = it.record;
  const step = stepOf(it.record, it.me);
  const task = { HOME_STEP: step ?? '', HOME_REVISION: step === undefined ? '' : it.revision };
  if (plan.act === 'serve') {
    const access = move?.step === 'finish' ? 'ro' : 'rw';
    const reader = it.nodes.find(({ id }) => id === move?.to)?.address ?? '';
    return [
      ...serverUnits(it, { ...task, HOME_ACCESS: access, HOME_READER: reader }),
      // A mount that exists is made read-only in place, for those who are in it too.
      { ...mountUnit(HOME_STORE, 'none', `bind,nosuid,nodev,${access}`), configDigest: 'store' },
      ...gatherUnits(it),
    ];
  }
  const { source, type, options } = plan.mount;
  return [
    ...(former === it.me ? serverUnits(it, { HOME_STEP: '', HOME_ACCESS: 'ro' }) : []),
    mountUnit(source, type, options),
    ...(step === undefined
      ? []
      : [unit('node-home-copy', `${SCRIPTS}/copy-homes`, { ...task, HOME_SOURCE: source })]),
    ...gatherUnits(it),
  ];
}

function gatherUnits({ record: { gather }, me, nodes }: Situation): NodeUnit[] {
  const name = nodes.find(({ id }) => id === me)?.name;
  if (gather === undefined || name === undefined) return [];
  return [unit('node-home-gather', GATHER_HOMES, { HOME_GATHER: gather, HOME_NODE: name })];
}

/** Two units, so that another quota or export does not restart NFS. */
function serverUnits({ address, settings }: Situation, environment: Record<string, string>): NodeUnit[] {
  return [
    unit('node-home-store', `${SCRIPTS}/keep-homes`, {
      ...environment,
      HOME_RANGE: settings.mesh.range,
      HOME_QUOTA_KIB: String(Math.ceil(settings.workloads.home.quota * 2 ** 20)),
    }),
    { name: 'node-home-server', argv: [`${SCRIPTS}/serve-homes`, address], configDigest: address },
  ];
}

function mountUnit(source: string, type: string, options: string): NodeUnit {
  return unit('node-home', MOUNT_HOME, { HOME_SOURCE: source, HOME_TYPE: type, HOME_OPTIONS: options });
}

function unit(name: NodeUnit['name'], program: string, environment: Record<string, string>): NodeUnit {
  const configDigest = digestOfConfig(JSON.stringify(environment));
  return { name, argv: [program], environment, configDigest };
}
