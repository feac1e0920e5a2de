import type {
  NodeWorkloadState,
  ReplicaState,
  Resources,
  RoleState,
} from '../../cluster/engine/resources.ts';

export interface RoleView {
  readonly role: string;
  /** Name of the holder. */
  readonly holder: string | undefined;
  readonly holderId: string | undefined;
  readonly address: string | undefined;
  readonly since: string | undefined;
  /** What this node does about the role. */
  readonly here: RoleState['state'] | undefined;
  readonly reason: string | undefined;
  /** What would end the reason. */
  readonly endedBy: string | undefined;
  /** Since when this node does what it does, for that reason. */
  readonly hereSince: string | undefined;
  /** What its holder reports about its work. */
  readonly summary?: string | undefined;
  readonly numbers?: Readonly<Record<string, number>> | undefined;
  /** Of a role with a state that is held here; `copies` by name. */
  readonly replica?: ReplicaState | undefined;
}

export interface WorkloadView extends Omit<NodeWorkloadState, 'sinceMs'> {
  /** Since when it is so, for that reason. */
  readonly since: string | undefined;
}

/** Every role that is held, or that this node knows; by name. Pure. */
export function rolesOf(
  snapshot: Pick<Partial<Resources>, 'roles' | 'registry'>,
  nameOf: (id: string | undefined) => string | undefined,
  isoOf: (ms: number) => string,
): RoleView[] {
  const names = new Set([
    ...(snapshot.registry?.holders ?? []).map(({ role }) => role),
    ...(snapshot.roles ?? []).map(({ role }) => role),
  ]);
  return [...names].sort().map((role) => {
    const held = snapshot.registry?.holders.find((holder) => holder.role === role);
    const here = snapshot.roles?.find((state) => state.role === role);
    const report = snapshot.registry?.reports?.[role];
    const current = report?.fence === held?.fence ? report : undefined;
    return {
      role,
      holder: nameOf(held?.id ?? here?.holder),
      holderId: held?.id ?? here?.holder,
      address: held?.address ?? here?.address,
      since: held?.since,
      here: here?.state,
      reason: here?.reason,
      endedBy: here?.endedBy,
      hereSince: here?.sinceMs === undefined ? undefined : isoOf(here.sinceMs),
      ...(current === undefined ? {} : { summary: current.summary, numbers: current.numbers }),
      ...(here?.replica === undefined
        ? {}
        : { replica: { ...here.replica, copies: here.replica.copies.map((id) => nameOf(id) ?? id) } }),
    };
  });
}

/** Pure. */
export function workloadsOf(
  { workloads = [] }: Pick<Partial<Resources>, 'workloads'>,
  isoOf: (ms: number) => string,
): WorkloadView[] {
  return workloads.map(({ sinceMs, ...state }) => ({
    ...state,
    since: sinceMs === undefined ? undefined : isoOf(sinceMs),
  }));
}
