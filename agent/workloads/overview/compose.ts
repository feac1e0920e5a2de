import type { NodeOverview, Overview } from '../../interface/api/overview.ts';
import type { StatusNote } from '../../runtime/contract/service.ts';
import { titleOf } from '../upgrade/record.ts';
import { capacityOf, nodesOf } from './nodes.ts';
import { problemsOf } from './problems.ts';
import { type Sources, timeOf } from './sources.ts';

const MOST_EVENTS = 100;
/** The others concern only the node that has recorded them. */
const CLUSTER_EVENTS = /^(member|cluster|quorum|leader|voter|role|node|key)\.|^config\.applied$/;
const NO_BACKUP = { topic: 'backup', text: 'none yet; see node-agent backup --help' };

/** Pure. */
export function overviewOf(sources: Sources): Overview {
  const { status, queue, alerts } = sources;
  const { consensus } = status;
  const listed = nodesOf(sources);
  const problems = problemsOf(sources, listed);
  const nodes = listed.map((node): NodeOverview => {
    const problem = problems.find((it) => it.nodes.includes(node.name));
    return node.health === 'good' && problem ? { ...node, health: 'warning', reason: problem.summary } : node;
  });
  const names = new Map(nodes.map(({ id, name }) => [id, name]));
  return {
    at: sources.now.toISOString(),
    seenBy: status.name,
    cluster: {
      name: status.cluster.name ?? 'unnamed',
      quorum: consensus?.quorum ?? false,
      voters: consensus?.voters.length ?? 0,
      votersAlive: consensus?.votersAlive ?? 0,
      leader: consensus?.leader,
    },
    problems,
    capacity: capacityOf(nodes, queue !== undefined),
    nodes,
    queue: queue && {
      ...{ at: timeOf(sources, queue.atMs), running: queue.value.running, pending: queue.value.pending },
      waiting: queue.value.waiting.map(({ seconds, ...group }) => ({
        ...group,
        since: timeOf(sources, queue.atMs, seconds),
      })),
    },
    upgrade: progressOf(sources, nodes),
    notes: notesOf(status.notes ?? []),
    waiting: [...(status.admission?.waiting ?? [])],
    events: sources.events
      .filter(({ kind }) => CLUSTER_EVENTS.test(kind))
      .slice(-MOST_EVENTS)
      .reverse()
      .map(({ at, kind, summary, node }) => ({ at, kind, summary, node: names.get(node ?? '') })),
    hasHistory: alerts !== undefined,
  };
}

/** Without those that the overview has in another form. */
function notesOf(notes: readonly StatusNote[]): Overview['notes'] {
  const shown = notes
    .filter(({ topic, problem }) => topic !== 'upgrade' && problem === undefined)
    .map(({ topic, text }) => ({ topic, text }));
  return shown.some(({ topic }) => topic === 'backup') ? shown : [...shown, NO_BACKUP];
}

function progressOf({ upgrade, heard }: Sources, nodes: readonly NodeOverview[]): Overview['upgrade'] {
  if (upgrade === undefined || upgrade.state === 'done' || upgrade.state === 'cancelled') return undefined;
  const { state, reason, build, back, skipped, restarting } = upgrade;
  const concerned = nodes.filter(({ id, health }) => health !== 'off' && !skipped.includes(id));
  // Without a report, a node only seems to run another build.
  const isDone = ({ id, image }: NodeOverview) =>
    back ? image !== build && heard.get(id)?.report !== undefined : image === build;
  const done = concerned.filter((node) => isDone(node) && !restarting.includes(node.id));
  return { title: titleOf(upgrade), state, reason, done: done.length, total: concerned.length };
}
