/** What the agents in the containers say of themselves. */

import { z } from 'zod';
import { count } from '../../agent/base/plural.ts';
import { targetVoters } from '../../agent/cluster/etcd/target-voters.ts';
import { OperatorError } from '../errors.ts';
import type { Engine } from './engine.ts';

const statusSchema = z.looseObject({
  state: z.string(),
  name: z.string().optional(),
  id: z.string().optional(),
  conditions: z
    .array(
      z.looseObject({
        code: z.string().optional(),
        state: z.string(),
        summary: z.string(),
        evidence: z.string().optional(),
      }),
    )
    .optional(),
  cluster: z.looseObject({ uuid: z.string().optional(), keyFingerprint: z.string().optional() }).optional(),
  mesh: z.looseObject({ ready: z.boolean(), address: z.string().optional() }).optional(),
  consensus: z
    .looseObject({
      place: z.string(),
      quorum: z.boolean(),
      leader: z.string().optional(),
      voters: z.array(z.string()).default([]),
    })
    .optional(),
  members: z
    .array(z.looseObject({ name: z.string(), status: z.string(), meshAddress: z.string().optional() }))
    .default([]),
  roles: z
    .array(
      z.looseObject({
        role: z.string(),
        holder: z.string().optional(),
        address: z.string().optional(),
        numbers: z.record(z.string(), z.number()).optional(),
      }),
    )
    .optional(),
  workloads: z
    .array(z.looseObject({ name: z.string(), state: z.string(), reason: z.string().optional() }))
    .optional(),
  seed: z
    .array(z.looseObject({ item: z.string(), outcome: z.string(), reason: z.string().optional() }))
    .optional(),
  refusals: z.array(z.looseObject({ address: z.string(), reason: z.string() })).optional(),
});

const errorSchema = z.looseObject({ error: z.looseObject({ message: z.string() }) });

export type AgentStatus = z.infer<typeof statusSchema>;

const ANSWER_LIMIT_MS = 20_000;
/** What the agent last wrote, see agent/interface/api/last-known.ts, and ms since boot. */
export const PRINT_STATUS = ['cat', '/run/clusteros/status.json', '/proc/uptime'];
const writtenSchema = z.looseObject({ atMs: z.number(), status: statusSchema });
/** An agent that is well writes it every two to five seconds. */
const FRESH_MS = 10_000;

/**
 * The status of a node's agent, or why there is none. As the agent last wrote it, where that is new: each start of
 * `node-agent` takes half a second of a processor, which nodes that are coming up need for themselves.
 */
export async function agentStatus(engine: Engine, container: string): Promise<AgentStatus | string> {
  const late = `its agent did not answer within ${ANSWER_LIMIT_MS / 1_000} s`;
  const written = await inTime(engine, container, PRINT_STATUS, ANSWER_LIMIT_MS);
  if (written === undefined) return late;
  const fresh = freshIn(written.stdout);
  if (fresh !== undefined) return fresh;
  const asked = await inTime(engine, container, ['node-agent', 'status', '--json'], ANSWER_LIMIT_MS);
  return asked === undefined ? late : statusOrReason(asked.exitCode, asked.stdout, asked.stderr);
}

/** Run a program in a container. @returns undefined when it takes too long */
export async function inTime(engine: Engine, container: string, argv: readonly string[], timeoutMs: number) {
  try {
    return await engine.try(['exec', container, ...argv], { timeoutMs });
  } catch (error) {
    if (error instanceof OperatorError && error.code === 'command.timeout') return undefined;
    throw error;
  }
}

/** The status in what {@link PRINT_STATUS} prints, unless it is old. Pure. */
export function freshIn(text: string, limitMs = FRESH_MS): AgentStatus | undefined {
  const [line = '', uptime = ''] = text.split('\n');
  const written = writtenSchema.safeParse(parsed(line));
  const ageMs = Number.parseFloat(uptime) * 1_000 - (written.data?.atMs ?? 0);
  return ageMs < limitMs ? written.data?.status : undefined;
}

/** What `node-agent status --json` has said: its status, else the reason in its own words. Pure. */
export function statusOrReason(exitCode: number | undefined, stdout: string, stderr: string) {
  const status = statusSchema.safeParse(parsed(stdout));
  if (status.success) return status.data;
  const failure = errorSchema.safeParse(parsed(stderr) ?? parsed(stdout));
  if (failure.success) return failure.data.error.message;
  const words = `${stderr}${stdout}`.trim().split('\n')[0];
  return words || `node-agent status failed with exit code ${exitCode}`;
}

/** JSON, or undefined for anything else. */
export function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * What keeps these nodes from being one whole cluster, or undefined. Pure.
 *
 * With fewer voters than fit it would be no better than one machine, and the node that is next waits again, for its
 * etcd.
 *
 * @param agents by node name; a string says why there is no status
 */
export function lacking(agents: ReadonlyMap<string, AgentStatus | string>): string | undefined {
  const clusters = new Set<string>();
  for (const [name, agent] of agents) {
    const lack = lackOf(name, agent, agents.size);
    if (lack !== undefined || typeof agent === 'string') return lack;
    clusters.add(agent.cluster?.uuid ?? '');
  }
  return clusters.size > 1 ? `the nodes are split into ${clusters.size} clusters` : undefined;
}

/** What keeps one node from being in a whole cluster of this size, or undefined. Pure. */
export function lackOf(name: string, agent: AgentStatus | string, size: number): string | undefined {
  if (typeof agent === 'string') return `${name}: ${agent}`;
  if (agent.state !== 'ready') {
    const reason = agent.conditions?.find(({ state }) => state === agent.state)?.summary;
    return `${name} is ${agent.state}${reason === undefined ? '' : `: ${reason}`}`;
  }
  if (!agent.consensus?.quorum) return `${name} has no quorum`;
  const alive = aliveSeenBy(agent);
  if (alive < size) return `${name} sees ${alive} of ${count(size, 'node')}`;
  const [voters, wanted] = [agent.consensus.voters.length, targetVoters(size)];
  return voters < wanted ? `${name} sees ${voters} of ${count(wanted, 'voter')}` : undefined;
}

/** What keeps Kubernetes from running pods on each of these nodes, or undefined. Pure. */
export function lackingPods(agents: ReadonlyMap<string, AgentStatus | string>): string | undefined {
  const answers = [...agents].flatMap(([name, agent]) =>
    typeof agent === 'string' ? [] : [{ name, agent }],
  );
  const reports = answers.flatMap(({ agent }) =>
    (agent.roles ?? []).filter(({ role }) => role === 'k3s-api'),
  );
  const ready = Math.max(0, ...reports.map(({ numbers }) => numbers?.nodes_ready ?? 0));
  if (ready >= agents.size) return undefined;
  for (const { name, agent } of answers) {
    const stuck = agent.workloads?.find(
      ({ name: workload, state }) => workload.startsWith('k3s-') && ['waiting', 'failed'].includes(state),
    );
    if (stuck?.reason !== undefined) return `${name}: ${stuck.reason}`;
  }
  return `Kubernetes has ${ready} of ${count(agents.size, 'node')} ready`;
}

/** Whether several nodes run and none of them hears another. Pure. */
export function areApart(agents: ReadonlyMap<string, AgentStatus | string>): boolean {
  return (
    agents.size > 1 &&
    [...agents.values()].every((agent) => typeof agent !== 'string' && aliveSeenBy(agent) <= 1)
  );
}

const aliveSeenBy = ({ members }: AgentStatus) => members.filter(({ status }) => status === 'alive').length;
