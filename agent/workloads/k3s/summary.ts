import { count } from '../../base/plural.ts';
import { WORDS_LIMIT } from '../../base/records/records.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import type { RoleReport } from '../../cluster/registry/registry.ts';
import type { KubeNode, KubePod } from './kube-answers.ts';

export interface Work {
  readonly nodes: readonly KubeNode[];
  /** Ids of the nodes that are to be servers. */
  readonly seated: readonly string[];
  /** Names of nodes that are not ready, with the reason. */
  readonly notReady: ReadonlyMap<string, string>;
  readonly pods: readonly KubePod[];
}

/** Kubernetes gives it to a server that has joined. After a restore, former servers still have it (k3s 1.34). */
export const SERVER_LABEL = 'node-role.kubernetes.io/control-plane';
/** So that more than one fits into a report. */
const [MOST_NAMED, REASON_LENGTH] = [2, 60];
const ENDED = ['Completed', 'Succeeded', 'Terminating'];

/** Kubernetes in a line, and in numbers for Prometheus. What does not run is named with its reason. Pure. */
export function summaryOf({ nodes, seated, notReady, pods }: Work): Omit<RoleReport, 'fence'> {
  const ready = nodes.filter(({ isReady }) => isReady).length;
  const members = nodes.filter(({ id = '', labels }) => SERVER_LABEL in labels && seated.includes(id));
  const [servers, serversReady] = [members.length, members.filter(({ isReady }) => isReady).length];
  const wanted = pods.filter(({ status }) => !ENDED.includes(status));
  const down = wanted.filter(isDown);
  const counts = new Map<string, number>();
  for (const { status } of down) counts.set(status, (counts.get(status) ?? 0) + 1);
  const states = [...counts].map(([status, n]) => `${n} ${status}`);
  const named = [...notReady].slice(0, MOST_NAMED);
  const parts = [
    `${ready} of ${count(nodes.length, 'node')} ready, ${count(servers, 'server')}`,
    ...(serversReady === servers ? [] : [`${serversReady} of ${count(servers, 'etcd member')} ready`]),
    ...named.map(([name, reason]) => `${name} is not ready: ${reason.slice(0, REASON_LENGTH)}`),
    ...(down.length === 0 ? [] : [`pods not running: ${states.join(', ')}`]),
  ];
  return {
    summary: parts.join('; ').slice(0, WORDS_LIMIT),
    numbers: {
      ...{ nodes: nodes.length, nodes_ready: ready, servers, servers_ready: serversReady },
      ...{ pods: wanted.length, pods_running: wanted.length - down.length },
    },
  };
}

/** Neither at work nor at its end. Pure. */
export function isDown({ status }: KubePod): boolean {
  return status !== 'Running' && !ENDED.includes(status);
}

/** What only an operator can end. Pure. @param nodes not ready although the machine works @param pods of Kubernetes itself */
export function troubleWith(
  nodes: readonly (readonly [name: string, reason: string])[],
  pods: readonly KubePod[],
): readonly FoundCondition[] {
  const [node] = nodes;
  const [pod] = pods;
  const found: FoundCondition[] = [];
  if (node !== undefined) {
    found.push({
      code: 'k3s.node-not-ready',
      state: 'waiting',
      summary: `Kubernetes cannot start pods on ${nodes.map(([name]) => name).join(', ')}`,
      evidence: nodes.map(([name, reason]) => `${name}: ${reason}`).join('\n'),
      endedBy: `see journalctl -u 'clusteros-node-k3s-*' on ${node[0]}`,
    });
  }
  if (pod !== undefined) {
    found.push({
      code: 'k3s.system-pods',
      state: 'waiting',
      summary: 'Kubernetes system pods are not running',
      evidence: pods.map(({ name, status }) => `${name}: ${status}`).join('\n'),
      endedBy: `see kubectl -n kube-system describe pod ${pod.name}`,
    });
  }
  return found;
}

/** A restart of a machine, of k3s or of a pod is no trouble. */
const LASTS_MS = 120_000;

/** Remembers since when each name is given. @returns those that last */
export function createLasting(): (names: readonly string[], nowMs: number) => readonly string[] {
  let since = new Map<string, number>();
  return (names, nowMs) => {
    since = new Map(names.map((name) => [name, since.get(name) ?? nowMs]));
    return names.filter((name) => nowMs - (since.get(name) ?? nowMs) >= LASTS_MS);
  };
}
