import type { Paths } from '../../base/paths.ts';
import type { NodeContext, NodeWorkload, Obstacle } from '../contract/workload.ts';
import type { ClusterFacts } from '../roles/cluster-facts.ts';
import { type Passed, placeOf, stateFrom } from './every-plan.ts';
import { type NodeUnits, STOP_MS } from './node-units.ts';

interface PassInputs {
  readonly programs: NodeUnits;
  readonly paths: Paths;
  readonly clusterFacts: ClusterFacts | undefined;
  /** Absent while this node lacks its identity, settings or address. */
  readonly context: NodeContext | undefined;
  readonly nowMs: () => number;
}

const NO_ADDRESS: Obstacle = {
  reason: 'this node has no mesh address yet',
  endedBy: 'no action needed during startup; otherwise see node-agent status',
};

/** Start, tend or end one workload on this node. */
export async function passWorkload(
  workload: NodeWorkload,
  { programs, paths, clusterFacts, context: known, nowMs }: PassInputs,
  signal: AbortSignal,
): Promise<Passed> {
  const { name } = workload;
  const { act, ...why } = placeOf(workload, clusterFacts);
  if (act === 'end') {
    await endWorkload(programs, paths, workload);
    return { state: 'unwanted', ...why };
  }
  const context = act === 'run' ? known : undefined;
  const wanted = context === undefined ? { ...NO_ADDRESS, ...why } : await workload.units(context);
  if ('isElsewhere' in wanted) {
    const { reason, endedBy } = wanted;
    await endWorkload(programs, paths, workload);
    return { state: 'unwanted', reason, endedBy };
  }
  const obstacle = 'reason' in wanted ? wanted : undefined;
  if (context === undefined || 'reason' in wanted) await programs.look(name);
  else await programs.bring(workload, wanted, async () => workload.prepare?.(context, signal));
  const own = programs.of(name);
  const isUp = own.length > 0 && own.every(({ up }) => up);
  const tended = context !== undefined && isUp ? await workload.tend?.(context, signal) : [];
  const { conditions = [], ...state } = stateFrom(name, own, obstacle, nowMs());
  const isAsked = state.state === 'running' && context !== undefined;
  const readiness = (isAsked ? await workload.ready?.(context) : undefined) ?? true;
  const hint = isAsked ? await workload.hint?.(context) : undefined;
  return {
    ...(hint === undefined ? {} : { hint }),
    ...(readiness === true ? state : { state: 'waiting', ...readiness }),
    conditions: [...conditions, ...(tended ?? [])],
  };
}

type Ending = Pick<NodeWorkload, 'stopMs' | 'cleanUp'> & { readonly name: string };

/** Stop its units, and remove what they left running. */
export function endWorkload(programs: NodeUnits, paths: Paths, { name, stopMs = STOP_MS, cleanUp }: Ending) {
  return programs.end(name, stopMs, cleanUp?.(paths));
}
