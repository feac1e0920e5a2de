/** The quick cluster as the engine has it: found by labels, brought up, taken away. */
import { OperatorError } from '../errors.ts';
import { clock } from '../host.ts';
import {
  type AgentStatus,
  agentStatus,
  freshIn,
  inTime,
  lacking,
  lackingPods,
  lackOf,
  PRINT_STATUS,
} from './agents.ts';
import { networkArgv, runArgv } from './argv.ts';
import type { Engine } from './engine.ts';
import { type Made, withKept } from './existing.ts';
import { adviceFor, differentKeys } from './not-whole.ts';
import {
  clusterCommand,
  containerName,
  LABELS,
  type NodeSpec,
  networkOf,
  nodesOf,
  PREVIOUS,
  proxyOf,
  type QuickCluster,
  type RunningNode,
} from './spec.ts';

export type { RunningNode };

const AT_ONCE = 5;
/** Each question starts processes, and starting nodes need the processors: ask all rarely, and one that is late often. */
const [ALL_MS, ONE_MS] = [5_000, 400];

/** The containers of a cluster, by number. */
export async function listNodes(engine: Engine, cluster: string): Promise<RunningNode[]> {
  return (await listContainers(engine, cluster)).filter(({ container }) => !container.endsWith(PREVIOUS));
}

/** The nodes that are in the middle of an upgrade, with the usual names of their containers. */
export async function listPrevious(
  engine: Engine,
  cluster: string,
): Promise<Pick<RunningNode, 'name' | 'container'>[]> {
  return (await listContainers(engine, cluster))
    .filter(({ container }) => container.endsWith(PREVIOUS))
    .map(({ name, container }) => ({ name, container: container.slice(0, -PREVIOUS.length) }));
}

/** For the operator, if a node is between two containers. */
export async function unfinishedUpgrade(engine: Engine, cluster: string): Promise<OperatorError | undefined> {
  const [node] = await listPrevious(engine, cluster);
  return (
    node &&
    new OperatorError({
      code: 'docker.upgrade-unfinished',
      message: `the upgrade of ${node.name} is not finished`,
      fix: `if it was interrupted, continue it: ${clusterCommand(cluster, 'upgrade')}`,
    })
  );
}

async function listContainers(engine: Engine, cluster: string): Promise<RunningNode[]> {
  const columns = [
    `{{.Label "${LABELS.node}"}}`,
    '{{.Names}}',
    `{{.Label "${LABELS.address}"}}`,
    '{{.State}}',
    '{{.Image}}',
  ];
  const filters = ['--filter', `label=${LABELS.cluster}=${cluster}`, '--filter', `label=${LABELS.node}`];
  const { stdout } = await engine.run(['ps', '--all', ...filters, '--format', columns.join('\t')]);
  return stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const [name = '', container = '', address = '', state = '', image = ''] = line.split('\t');
      return { name, container, address, state, image };
    })
    .sort((one, other) => numberOf(one.name) - numberOf(other.name));
}

function numberOf(name: string): number {
  return Number(/\d+$/.exec(name)?.[0] ?? 0);
}

/**
 * The node that was named, or the first that runs.
 *
 * @throws OperatorError `docker.no-cluster`, `docker.no-node`
 */
export function chooseNode(nodes: readonly RunningNode[], cluster: string, named?: string): RunningNode {
  const node =
    named === undefined
      ? (nodes.find(({ state }) => state === 'running') ?? nodes[0])
      : nodes.find(({ name, container }) => name === named || container === named);
  if (node !== undefined) return node;
  if (nodes.length === 0) throw noCluster(cluster);
  throw new OperatorError({
    code: 'docker.no-node',
    message: `node ${named} not found in quick cluster ${cluster}`,
    fix: `choose one of: ${nodes.map(({ name }) => name).join(', ')}`,
  });
}

export function noCluster(cluster: string): OperatorError {
  return new OperatorError({
    code: 'docker.no-cluster',
    exit: 'missing',
    message: `quick cluster ${cluster} not found on this Docker engine`,
    fix: `start one: ${clusterCommand(cluster, 'up')}`,
  });
}

/**
 * Make what is missing and start what is stopped. What this call made goes again when it fails.
 *
 * @param say one line for each thing done
 * @throws OperatorError `docker.*`
 */
export async function bringUp(
  engine: Engine,
  cluster: QuickCluster,
  say: (line: string) => void,
): Promise<void> {
  const present = new Map((await listNodes(engine, cluster.name)).map((node) => [node.name, node]));
  const undo: string[][] = [];
  try {
    const network = await engine.try(['network', 'inspect', networkOf(cluster)]);
    if (network.exitCode !== 0) {
      await engine.run(networkArgv(cluster));
      undo.unshift(['network', 'rm', networkOf(cluster)]);
      say(`network ${networkOf(cluster)}: ${cluster.subnet}`);
    }
    const start = async (node: NodeSpec): Promise<string> => {
      const known = present.get(node.name);
      if (known !== undefined) {
        await engine.run([known.state === 'paused' ? 'unpause' : 'start', known.container]);
        return `${node.name}: restarted`;
      }
      // A container that was created but could not be started is there all the same.
      const before = await engine.try(['container', 'inspect', node.container]);
      if (before.exitCode !== 0) undo.unshift(['rm', '--force', '--volumes', node.container]);
      await engine.run(runArgv(cluster, node));
      return `${node.name}: started, ${node.address}`;
    };
    const missing = nodesOf(cluster).filter(({ name }) => present.get(name)?.state !== 'running');
    for (const line of await inGroups(missing, start)) say(line);
  } catch (error) {
    for (const args of undo) await engine.try(args, NOT_STOPPED);
    throw error;
  }
}

/** A few nodes at a time. @throws the first error of a group, once nothing of that group is under way */
async function inGroups<N, R>(nodes: readonly N[], work: (node: N) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let first = 0; first < nodes.length; first += AT_ONCE) {
    const group = nodes.slice(first, first + AT_ONCE).map(work);
    await Promise.allSettled(group);
    for (const result of group) results.push(await result);
  }
  return results;
}

/** Give nodes new containers, one after the other. Their volumes stay, and so they are the nodes that they were. */
export async function recreate(
  engine: Engine,
  cluster: QuickCluster,
  nodes: readonly Made[],
  say: (line: string) => void,
): Promise<void> {
  for (const made of nodes) {
    const own = withKept(cluster, made);
    const node = nodesOf(own).find(({ name }) => name === made.name);
    if (node === undefined) continue;
    await engine.run(['stop', made.container]);
    await engine.run(['rm', made.container]);
    await engine.run(runArgv(own, node));
    say(`${node.name}: started in a new container`);
  }
}

/** What is taken away after a Ctrl-C must not be stopped by it. */
const NOT_STOPPED = { signal: undefined } as const;

export interface WaitOptions {
  readonly limitMs: number;
  readonly signal: AbortSignal;
  readonly onState: (state: string) => void;
}

/**
 * Until all nodes are one cluster with a quorum, and run pods where they shall.
 *
 * @throws OperatorError `docker.node-ended` at once when a container ends, `docker.not-ready` with what was last seen
 */
export async function waitUntilWhole(
  engine: Engine,
  cluster: QuickCluster,
  { limitMs, signal, onState }: WaitOptions,
): Promise<void> {
  const deadline = clock.monotonicMs() + limitMs;
  let nodes = await listNodes(engine, cluster.name);
  let late: RunningNode | undefined = nodes[0];
  for (;;) {
    const untilMs = Math.min(deadline, clock.monotonicMs() + ALL_MS);
    if (late !== undefined) await watchNode(engine, late, { size: nodes.length, untilMs, signal });
    nodes = await listNodes(engine, cluster.name);
    const ended = nodes.find(({ state }) => state === 'exited' || state === 'dead');
    if (ended !== undefined) throw await nodeEnded(engine, cluster.name, ended);
    const agents = await askAll(engine, nodes);
    const lack = lacking(agents);
    const unformed = lack && (differentKeys(agents) ?? lack);
    const state = unformed ?? (cluster.runsPods ? lackingPods(agents) : undefined);
    if (state === undefined) return;
    onState(state);
    if (clock.monotonicMs() > deadline) {
      const { fix, evidence } = await adviceFor(engine, { name: cluster.name, limitMs }, nodes, agents);
      throw new OperatorError({
        code: 'docker.not-ready',
        exit: 'boot',
        message: `${unformed === undefined ? 'Kubernetes is not ready on all nodes' : 'the nodes did not form one cluster'} within ${Math.round(limitMs / 1000)} s`,
        evidence: [state, ...evidence].join('\n'),
        fix,
      });
    }
    late = nodes.find(({ name }) => lackOf(name, agents.get(name) ?? '', nodes.length));
    await clock.pause(late === undefined ? 1000 : ONE_MS, signal);
  }
}

/** Until what this node has written is whole, its container has ended, or the time is over. */
async function watchNode(
  engine: Engine,
  { name, container }: RunningNode,
  {
    size,
    untilMs,
    signal,
  }: { readonly size: number; readonly untilMs: number; readonly signal: AbortSignal },
): Promise<void> {
  while (clock.monotonicMs() < untilMs) {
    // The question to all nodes follows, and reports one that does not answer.
    const { stdout = '' } = (await inTime(engine, container, PRINT_STATUS, ALL_MS)) ?? {};
    const agent = freshIn(stdout);
    if (stdout === '' || (agent !== undefined && lackOf(name, agent, size) === undefined)) return;
    await clock.pause(ONE_MS, signal);
  }
}

/** The status of every node. */
export async function askAll(
  engine: Engine,
  nodes: readonly RunningNode[],
): Promise<Map<string, AgentStatus | string>> {
  const ask = async ({ name, container, state }: RunningNode) =>
    [name, state === 'running' ? await agentStatus(engine, container) : `the container is ${state}`] as const;
  return new Map(await inGroups(nodes, ask));
}

async function nodeEnded(
  engine: Engine,
  cluster: string,
  { name, container }: RunningNode,
): Promise<OperatorError> {
  const { stdout, stderr } = await engine.try(['logs', '--tail', '20', container]);
  const format =
    '{{if .State.OOMKilled}}ran out of memory{{else}}has exited with code {{.State.ExitCode}}{{end}}';
  const how = (await engine.try(['inspect', '--format', format, container])).stdout.trim() || 'has exited';
  return new OperatorError({
    code: 'docker.node-ended',
    exit: 'boot',
    message: `the container of ${name} ${how}`,
    evidence: `${stdout}${stderr}`.trim() || 'its console is empty',
    fix: `read the full console log: ${clusterCommand(cluster, 'logs', name)}`,
  });
}

/** Take everything of a cluster away: containers, volumes, network. @returns what was removed */
export async function removeCluster(engine: Engine, cluster: string): Promise<string[]> {
  const filter = `label=${LABELS.cluster}=${cluster}`;
  const list = ['ps', '--all', '--filter', filter, '--format', '{{.Names}}'];
  const containers = (await engine.run(list)).stdout.split('\n').filter(Boolean);
  const removed: string[] = [];
  for (const container of containers.sort((one, other) => numberOf(one) - numberOf(other))) {
    await engine.run(['rm', '--force', '--volumes', container]);
    // Programs take a plain name for a node.
    if (container !== proxyOf(cluster)) removed.push(container.slice(containerName(cluster, '').length));
  }
  for (const kind of ['volume', 'network']) {
    const { stdout } = await engine.run([kind, 'ls', '--quiet', '--filter', filter]);
    const ids = stdout.split('\n').filter(Boolean);
    if (ids.length > 0) await engine.run([kind, 'rm', ...ids]);
    removed.push(...ids.map((id) => `${kind} ${id}`));
  }
  return removed;
}
