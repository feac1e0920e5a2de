/** What is wrong in the cluster, each thing once however many nodes report it. Pure. */
import { count } from '../../base/plural.ts';
import { firstFew } from '../../base/terminal/table.ts';
import type { NodeOverview, Problem } from '../../interface/api/overview.ts';
import { isFullDisk } from '../../runtime/contract/disk-space.ts';
import { NO_HOMES } from '../slurm/homes-drain.ts';
import { SHUTS_DOWN } from '../slurm/node-state.ts';
import { titleOf } from '../upgrade/record.ts';
import { isDrainCode } from './nodes.ts';
import { type Sources, timeOf } from './sources.ts';

/** Conditions that stop work, though the node only waits. */
const CRITICAL = /\.(no-quorum|unavailable|full|disk-full)$|^home\.silent$/;
/** In the fix of another code, NODE can stand for any node. */
const OWN_CODES = /^(node\.(down|silent)|slurm\.node-|disk\.filling)/;
/** The monitoring's alert replaces this check. */
const FILLING = 0.9;
/** A role that moves is without a holder for some seconds. */
const UNHELD_MS = 30_000;

/** Worst first, and the oldest first among equals. */
export function problemsOf(sources: Sources, nodes: readonly NodeOverview[]): Problem[] {
  const found = [
    ...merged(nodes.flatMap((node) => ofNode(sources, node))),
    ...ofCluster(sources),
    ...(sources.alerts ?? []),
  ];
  const keyOf = ({ severity, since = '~' }: Problem): string => `${severity} ${since}`;
  return found.sort((one, other) => Number(keyOf(one) > keyOf(other)) - Number(keyOf(one) < keyOf(other)));
}

/** The texts say "this node" and NODE, so that those of several nodes are equal. */
function ofNode(sources: Sources, node: NodeOverview): Problem[] {
  const { name, state, health, since, slurm, vitals } = node;
  const about = (severity: Problem['severity'], code: string, summary: string, fix: string): Problem => ({
    ...{ severity, code, summary, fix, since },
    nodes: [name],
  });
  if (health === 'off' || state === 'restarting') return [];
  if (health === 'down') {
    const fix =
      'check the power and the network; for a node that will not return, run sudo node-agent evict NODE';
    return [about('critical', 'node.down', 'this node is down', fix)];
  }
  if (state === 'silent') {
    const fix = 'log in to NODE, and run systemctl status node-agent';
    return [about('warning', 'node.silent', 'this node runs, but its agent does not answer', fix)];
  }
  const report = sources.heard.get(node.id)?.report;
  const found = (report?.value.conditions ?? [])
    .filter(({ code }) => slurm === undefined || !isDrainCode(code))
    .map(({ code, state, summary, fix, seconds }) => ({
      ...about(state === 'failed' || CRITICAL.test(code) ? 'critical' : 'warning', code, summary, fix),
      since: seconds === undefined ? undefined : timeOf(sources, report?.atMs ?? 0, seconds),
    }));
  const { upgrade, alerts } = sources;
  if (slurm?.isDrained && ![...(upgrade?.draining ?? []), ...(upgrade?.restarting ?? [])].includes(node.id)) {
    const fix = drainFix(node.reason ?? '');
    const code = slurm.state === 'down' ? 'slurm.node-down' : 'slurm.node-drained';
    found.push({
      ...about('warning', code, `SLURM starts no jobs on this node: ${node.reason}`, fix),
      since,
    });
  }
  if (alerts === undefined && vitals && vitals.diskBytes.used > vitals.diskBytes.total * FILLING) {
    const summary = `the disk of this node is over ${FILLING * 100} % full`;
    const fix = 'on NODE, find large folders with sudo du -xh -d2 /home /var/lib, and free some space';
    found.push({ ...about('warning', 'disk.filling', summary, fix), since: undefined });
  }
  return found;
}

/** The agent ends the drains that it has begun. */
function drainFix(reason: string): string {
  if (isFullDisk(reason)) return 'free some space on that disk; the node then resumes automatically';
  if (reason.startsWith(NO_HOMES))
    return 'bring the home directories back; the node then resumes automatically';
  if (reason.startsWith(SHUTS_DOWN)) return 'no action needed; the node resumes after its next boot';
  return 'correct the cause, then run sudo node-agent slurm resume NODE';
}

function merged(problems: readonly Problem[]): Problem[] {
  const groups = Map.groupBy(problems, ({ code, summary }) => `${code} ${summary}`).values();
  return [...groups].flatMap(withOneFix).flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const nodes = group.flatMap((it) => it.nodes);
    const [since] = group.flatMap((it) => it.since ?? []).sort();
    if (nodes.length > 1) return { ...first, nodes, since, summary: ofSeveral(first, nodes.length) };
    const named = (text: string): string => text.replaceAll('this node', `${nodes[0]}`);
    const summary = first.summary.includes('this node')
      ? named(first.summary)
      : `${nodes[0]}: ${first.summary}`;
    const fix = OWN_CODES.test(first.code) ? first.fix.replaceAll('NODE', `${nodes[0]}`) : first.fix;
    return { ...first, summary, fix: named(fix) };
  });
}

/** Fixes that differ only in the name of their node become one with NODE. Other differences split the group. */
function withOneFix(group: readonly Problem[]): (readonly Problem[])[] {
  if (group.every(({ fix }) => fix === group[0]?.fix)) return [group];
  const general = ({ fix, nodes }: Problem) =>
    fix.replace(/[\w-]+/g, (word) => (word === nodes[0] ? 'NODE' : word));
  return [...Map.groupBy(group, general)].map(([fix, same]) =>
    same.length === 1 ? same : same.map((it) => ({ ...it, fix })),
  );
}

function ofSeveral({ code, summary }: Problem, nodes: number): string {
  if (code === 'node.down') return `${nodes} nodes are down`;
  return summary.includes('this node')
    ? `${nodes} nodes: ${summary.replaceAll('this node', 'the node')}`
    : summary;
}

function ofCluster({ status, upgrade, now }: Sources): Problem[] {
  const { consensus, roles = [], notes = [], members = [] } = status;
  const found: Omit<Problem, 'nodes'>[] = notes.flatMap(({ problem }) =>
    problem === undefined ? [] : { ...problem, severity: 'warning' },
  );
  const lost = members.filter(({ place, status }) => place === 'voter' && status !== 'alive');
  const isPlanned = lost.every(({ id }) => upgrade?.restarting.includes(id));
  if (consensus?.quorum && !isPlanned && (consensus.votersAlive - 1) * 2 <= consensus.voters.length) {
    found.push({
      ...{ severity: 'warning', code: 'quorum.at-risk', since: lost[0]?.since },
      summary: `the quorum would not survive another failure: ${consensus.votersAlive} of ${count(consensus.voters.length, 'voter')} reachable`,
      fix: `start ${firstFew(lost.map(({ name }) => name))}, or add a node`,
    });
  }
  if (upgrade?.state === 'stopped') {
    found.push({
      ...{ severity: 'warning', code: 'upgrade.stopped' },
      summary: `the ${titleOf(upgrade)} was stopped by ${upgrade.reason ?? 'a node'}`,
      fix: 'run sudo node-agent upgrade status, then resume or roll back',
    });
  }
  for (const { role, holder, here, reason, endedBy, hereSince } of consensus?.quorum ? roles : []) {
    const isSettled = now.getTime() - Date.parse(hereSince ?? '') >= UNHELD_MS;
    if (holder !== undefined || here === 'unwanted' || !isSettled) continue;
    found.push({
      ...{ severity: 'critical', code: `role.${role}.unheld`, since: hereSince },
      summary: `no node holds the role ${role}${reason === undefined ? '' : `; on ${status.name}: ${reason}`}`,
      fix: endedBy ?? 'run sudo node-agent status to see what the role waits for',
    });
  }
  return found.map((it) => ({ ...it, nodes: [] }));
}
