/** The running cluster as the checks see it. */
import { clock, type RunResult } from '../../host.ts';
import { type AgentStatus, lacking } from '../agents.ts';
import { askAll, type RunningNode } from '../cluster.ts';
import type { Engine } from '../engine.ts';
import { clusterCommand } from '../spec.ts';

export interface Site {
  readonly engine: Engine;
  /** Name of the quick cluster. */
  readonly cluster: string;
  /** Those of `cluster up`, also when they are stopped. */
  readonly nodes: readonly RunningNode[];
  /** How each was when the checks began; a string says why there is no status. */
  readonly seen: ReadonlyMap<string, AgentStatus | string>;
  readonly signal: AbortSignal;
}

interface ProgramOptions {
  readonly input?: string;
  /** 30 s unless given. */
  readonly timeoutMs?: number;
}

const PROGRAM_MS = 30_000;
/** For docker itself, on a machine with a lot to do. */
const DOCKER_MS = 30_000;
const LOOK_MS = 1_000;

/** Run a program on a node. Its exit code is a result; 137 when it had to be killed for its time. */
export async function onNode(
  { engine }: Pick<Site, 'engine'>,
  { container }: Pick<RunningNode, 'container'>,
  argv: readonly string[],
  { input, timeoutMs = PROGRAM_MS }: ProgramOptions = {},
): Promise<RunResult> {
  const stdin = input === undefined ? [] : ['--interactive'];
  // Ending docker's client would leave the program in the container.
  const limited = ['timeout', '--signal=KILL', `${timeoutMs / 1000}s`, ...argv];
  return await engine.try(['exec', ...stdin, container, ...limited], {
    timeoutMs: timeoutMs + DOCKER_MS,
    ...(input === undefined ? {} : { input }),
  });
}

/** Whether a node has this program. */
export async function has(
  site: Pick<Site, 'engine'>,
  node: Pick<RunningNode, 'container'>,
  program: string,
): Promise<boolean> {
  return (await onNode(site, node, ['which', program])).exitCode === 0;
}

/** What a program said, on one line, for a reason. */
export function saidBy({ stdout, stderr, exitCode }: RunResult): string {
  const last = `${stdout}\n${stderr}`.trim().split('\n').at(-1);
  return last || `it exited with ${exitCode} and no output`;
}

/** The status of a node in the beginning, when it had one. */
export function statusOf({ seen }: Pick<Site, 'seen'>, node: string): AgentStatus | undefined {
  const status = seen.get(node);
  return typeof status === 'string' ? undefined : status;
}

export function othersOf({ nodes }: Pick<Site, 'nodes'>, node: RunningNode): RunningNode[] {
  return nodes.filter(({ name }) => name !== node.name);
}

/** Ask these nodes, one after the other, until none of them has an objection. @returns the last one, or undefined */
export async function objection(
  site: Pick<Site, 'engine' | 'signal'>,
  nodes: readonly RunningNode[],
  limitMs: number,
  judge: (agents: ReadonlyMap<string, AgentStatus | string>) => string | undefined,
): Promise<string | undefined> {
  return await lastObjection(site, limitMs, async () => judge(await askAll(site.engine, nodes)));
}

/** Look again each second until there is no objection. @returns that of the last look, or undefined */
export async function lastObjection(
  { signal }: Pick<Site, 'signal'>,
  limitMs: number,
  look: () => Promise<string | undefined>,
): Promise<string | undefined> {
  const deadline = clock.monotonicMs() + limitMs;
  for (;;) {
    const found = await look();
    if (found === undefined || clock.monotonicMs() > deadline) return found;
    await clock.pause(LOOK_MS, signal);
  }
}

/** What keeps all nodes from being one whole cluster after this time, or undefined. */
export async function unwhole(site: Site, limitMs: number): Promise<string | undefined> {
  return await objection(site, site.nodes, limitMs, lacking);
}

/** A command of the family `cluster` for this cluster, ready to paste. */
export function orderFor({ cluster }: Pick<Site, 'cluster'>, command: string, rest = ''): string {
  return clusterCommand(cluster, command, rest).trimEnd();
}

/** The same for a program on one of its nodes. */
export function inside(
  site: Pick<Site, 'cluster'>,
  { name }: Pick<RunningNode, 'name'>,
  program: string,
): string {
  return orderFor(site, 'exec', `${name} -- ${program}`);
}
