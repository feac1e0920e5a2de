import type { Settings } from '../../base/config/settings.ts';
import { mayPlace } from '../../runtime/contract/placement.ts';
import type { NodeWorkload } from '../../runtime/contract/workload.ts';
import { isAmong } from '../../runtime/node-workloads/spread.ts';
import type { ClusterView, MemberView } from '../api/view.ts';

/** @see https://prometheus.io/docs/prometheus/latest/http_sd/ */
export interface TargetGroup {
  /** `address:port` */
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/** Of the agents themselves. */
const AGENT_JOB = 'clusteros';

/**
 * What Prometheus finds on every node, in the mesh: the agents, and the workloads that have metrics. A node that has
 * failed stays in it, so that it is missed; one that has left or was evicted does not. Pure.
 *
 * @param settings of this node: those of others are taken to be alike
 */
export function scrapeTargets(
  { members }: Pick<ClusterView, 'members'>,
  settings: Settings,
  workloads: readonly NodeWorkload[],
): TargetGroup[] {
  const scraped = workloads.flatMap(({ name, scrape }) =>
    scrape === undefined ? [] : [{ name, ...scrape(settings) }],
  );
  const known = {
    voters: members.filter(({ place }) => place === 'voter').map(({ id }) => id),
    alive: members.filter(({ status }) => status === 'alive').map(({ id }) => id),
    nodes: members,
  };
  const runs = (name: NodeWorkload['name'], { id: me, labels }: MemberView) => {
    const its = settings.workloads[name];
    return mayPlace(name, its, labels) === true && isAmong({ name, ...its }, { ...known, me }) === true;
  };
  return members.filter(isExpected).flatMap((member) => {
    const { name: node, meshAddress } = member;
    const group = (job: string, port: number) => ({
      targets: [`${meshAddress}:${port}`],
      labels: { job, node },
    });
    return [
      group(AGENT_JOB, settings.metrics.port),
      ...scraped.filter(({ name }) => runs(name, member)).map(({ job, port }) => group(job, port)),
    ];
  });
}

function isExpected({ meshAddress, evicted, place, status }: MemberView): boolean {
  return meshAddress !== undefined && !evicted && place !== 'none' && status !== 'left';
}
