/** Why the nodes of a quick cluster do not become one cluster: by what they say and by a probe, never by a guess. */
import { commandAgain } from '../host/command-again.ts';
import { type AgentStatus, areApart } from './agents.ts';
import type { Engine } from './engine.ts';
import { clusterCommand, type RunningNode } from './spec.ts';

type Agents = ReadonlyMap<string, AgentStatus | string>;

const FIREWALL =
  'the nodes cannot reach each other, even by ping: look for a firewall rule that drops traffic between ' +
  "containers (sudo iptables -S FORWARD), or restore Docker's rules: sudo systemctl restart docker";

/** Which node holds which key, where they differ. Pure. */
export function differentKeys(agents: Agents): string | undefined {
  const held = [...agents].flatMap(([name, agent]) => {
    const key = typeof agent === 'string' ? undefined : agent.cluster?.keyFingerprint;
    return key === undefined ? [] : [{ name, key }];
  });
  const groups = [...Map.groupBy(held, ({ key }) => key)];
  if (groups.length < 2) return undefined;
  const words = groups.map(([key, group]) => `${key} on ${group.map(({ name }) => name).join(', ')}`);
  return `the nodes have different cluster keys: ${words.join('; ')}`;
}

/** What to do when the time is up, and what the nodes say of the cause. */
export async function adviceFor(
  engine: Engine,
  { name, limitMs }: { readonly name: string; readonly limitMs: number },
  nodes: readonly RunningNode[],
  agents: Agents,
): Promise<{ readonly fix: string; readonly evidence: readonly string[] }> {
  if (differentKeys(agents) !== undefined) {
    const afresh = `${clusterCommand(name, 'clean')} && ${commandAgain({})}`;
    return { fix: `recreate the cluster with one key (erases all node data): ${afresh}`, evidence: [] };
  }
  const answers = [...agents].flatMap(([node, agent]) =>
    typeof agent === 'string' ? [] : [{ node, agent }],
  );
  const refusals = answers.flatMap(({ node, agent }) =>
    (agent.refusals ?? []).map(({ address, reason }) => `${node} refuses ${address}: ${reason}`),
  );
  for (const { node, agent } of answers) {
    const stuck = agent.conditions?.find(({ state, code }) => state !== 'waiting' || code === 'key.missing');
    if (stuck === undefined) continue;
    const status = `${clusterCommand(name, 'exec', node)} -- node-agent status`;
    const evidence = [`${node}: ${stuck.summary}`, stuck.evidence ?? [], refusals].flat();
    return { fix: `follow the advice in the status of ${node}: ${status}`, evidence };
  }
  if (refusals.length === 0 && areApart(agents) && (await pingIsLost(engine, nodes))) {
    return { fix: FIREWALL, evidence: [] };
  }
  const longer = commandAgain({ '--limit': String(Math.max(300, Math.round(limitMs / 1000) * 3)) });
  return {
    fix: `wait longer: ${longer} (the nodes keep retrying; see ${clusterCommand(name, 'status')})`,
    evidence: refusals,
  };
}

/** By ping(8), 1 is no reply; any other failure says nothing of the network. */
async function pingIsLost(engine: Engine, [one, other]: readonly RunningNode[]): Promise<boolean> {
  if (one === undefined || other === undefined) return false;
  const { exitCode, stdout } = await engine.try(['exec', other.container, 'ping', '-c2', '-W2', one.address]);
  return exitCode === 1 && stdout.includes('100% packet loss');
}
