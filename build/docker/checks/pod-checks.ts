/** What `cluster test` does with Kubernetes, as its users do. */
import { z } from 'zod';
import { type RunResult, sourceFiles } from '../../host.ts';
import type { RunningNode } from '../cluster.ts';
import { NOT_STOPPED } from './guest.ts';
import { failedFor, type Outcome, skipped } from './outcome.ts';
import { fetchArgv, manifest, NAMESPACE, PORT, SERVICE } from './pods.ts';
import { has, inside, lastObjection, onNode, type Site, saidBy, statusOf } from './site.ts';

/** For pods to start on a machine with a lot to do. */
const LIMIT_MS = 120_000;
const WAIT = `--timeout=${LIMIT_MS / 1000}s`;

interface Pod {
  readonly name: string;
  readonly node: string;
  readonly address: string;
}

/** Kubernetes by the kubectl of a server. */
interface Kubernetes {
  readonly site: Site;
  readonly server: RunningNode;
  kubectl(argv: readonly string[], input?: string): Promise<RunResult>;
}

export const nodes = withKubernetes(async ({ site, kubectl }) => {
  const reason = await lastObjection(site, LIMIT_MS, async () => {
    const shown = await kubectl(['get', 'nodes', '--no-headers']);
    if (shown.exitCode !== 0) return saidBy(shown);
    const names = site.nodes.map(({ name }) => name);
    return unready(shown.stdout, names).join('\n') || undefined;
  });
  return reason === undefined ? [] : [reason];
});

/** Nodes that kubectl does not show as ready. Pure. @param shown `NAME STATUS ...`, a node a line */
export function unready(shown: string, names: readonly string[]): string[] {
  const states = new Map(shown.split('\n').map((line) => line.trim().split(/\s+/) as [string, string]));
  return names
    .filter((name) => states.get(name) !== 'Ready')
    .map((name) => `${name} is ${states.get(name) ?? 'unknown to Kubernetes'}`);
}

export const start = withPods(async ({ site }, pods) => {
  const without = site.nodes.filter(({ name }) => !pods.some(({ node }) => node === name));
  return without.map(({ name }) => `${name} has no pod`);
});

export const network = withPods(async ({ kubectl }, pods) => {
  const reasons: string[] = [];
  for (const pod of pods) {
    const others = pods.filter((other) => other !== pod);
    const urls = others.map(({ address }) => `http://${address}:${PORT}`);
    const answer = await kubectl(['exec', pod.name, '--', ...fetchArgv(urls)]);
    const wanted = others.map(({ node }) => node).join('\n');
    if (answer.stdout.trim() !== wanted) reasons.push(`from ${pod.node}: ${saidBy(answer)}`);
  }
  return reasons;
});

export const names = withPods(async ({ kubectl }, pods) => {
  const dns = await kubectl(['get', 'deployment', 'coredns', '--namespace', 'kube-system']);
  if (dns.exitCode !== 0) return skipped('coredns is not installed');
  return await asked(pods, (pod) => kubectl(['exec', pod.name, '--', ...fetchArgv([`http://${SERVICE}`])]));
});

export const service = withPods(async ({ site, kubectl }, pods) => {
  const found = await kubectl(['get', 'service', SERVICE, '--output', 'jsonpath={.spec.clusterIP}']);
  const argv = fetchArgv([`http://${found.stdout}`]);
  const byPods = await asked(pods, (pod) => kubectl(['exec', pod.name, '--', ...argv]));
  const byNodes = await asked(pods, async ({ node }) => {
    const container = site.nodes.find(({ name }) => name === node)?.container ?? '';
    return await onNode(site, { container }, argv);
  });
  return [...byPods.map((reason) => `a pod ${reason}`), ...byNodes.map((reason) => `a program ${reason}`)];
});

/** Ask a service from each node: any pod may answer. */
async function asked(pods: readonly Pod[], ask: (pod: Pod) => Promise<RunResult>): Promise<string[]> {
  const reasons: string[] = [];
  for (const pod of pods) {
    const answer = await ask(pod);
    if (!pods.some(({ node }) => node === answer.stdout.trim()))
      reasons.push(`on ${pod.node}: ${saidBy(answer)}`);
  }
  return reasons;
}

export const logs = withPods(async ({ kubectl }, pods) => {
  const reasons: string[] = [];
  for (const { name, node } of pods) {
    const shown = await kubectl(['logs', name]);
    if (shown.stdout.split('\n')[0] !== node) reasons.push(`on ${node}: ${saidBy(shown)}`);
  }
  return reasons;
});

export const exec = withPods(async ({ kubectl }, pods) => {
  const reasons: string[] = [];
  for (const { name, node } of pods) {
    const shown = await kubectl(['exec', '--stdin', name, '--', 'cat'], node);
    if (shown.stdout !== node) reasons.push(`on ${node}: ${saidBy(shown)}`);
  }
  return reasons;
});

const FORWARD = sourceFiles.script(new URL('./forward-port.sh', import.meta.url));

export const forward = withPods(async ({ site, server }, pods) => {
  const pod = pods.find(({ node }) => node !== server.name) ?? pods[0];
  const argv = ['sh', '-c', FORWARD, 'sh', NAMESPACE, `pod/${pod?.name}`, `${PORT}`, ...fetchArgv([])];
  const answer = await onNode(site, server, argv, { timeoutMs: LIMIT_MS });
  return answer.stdout.trim() === pod?.node ? [] : [saidBy(answer)];
});

export const restart = withPods(async (kubernetes, [pod]) => {
  if (pod === undefined) return ['there is no pod'];
  const { kubectl, site } = kubernetes;
  const count = async () => {
    const path = 'jsonpath={.status.containerStatuses[0].restartCount} {.status.containerStatuses[0].ready}';
    return (await kubectl(['get', 'pod', pod.name, '--output', path])).stdout;
  };
  const before = Number.parseInt(await count(), 10);
  await kubectl(['exec', pod.name, '--', 'sh', '-c', 'kill -INT 1']);
  const reason = await lastObjection(site, LIMIT_MS, async () => {
    const now = await count();
    return now === `${before + 1} true` ? undefined : `the pod exited and did not become ready again: ${now}`;
  });
  return reason === undefined ? [] : [reason];
});

export const replace = withPods(async (kubernetes, [pod]) => {
  if (pod === undefined) return ['there is no pod'];
  const deleted = await kubernetes.kubectl(['delete', 'pod', pod.name, WAIT]);
  if (deleted.exitCode !== 0) return [saidBy(deleted)];
  const pods = await runningPods(kubernetes);
  if (typeof pods === 'string') return [pods];
  return pods.some(({ node }) => node === pod.node) ? [] : [`${pod.node} has no pod after one was deleted`];
});

/** Remove what the checks have started. */
export async function endPods(site: Site): Promise<void> {
  const server = serverOf(site);
  if (server === undefined) return;
  const argv = ['kubectl', 'delete', 'namespace', NAMESPACE, '--ignore-not-found', '--wait=false'];
  await site.engine.try(['exec', server.container, 'timeout', '60s', ...argv], NOT_STOPPED);
}

type Check = (site: Site) => Promise<Outcome>;

function withPods(
  check: (kubernetes: Kubernetes, pods: readonly Pod[]) => Promise<readonly string[] | Outcome>,
): Check {
  return withKubernetes(async (kubernetes) => {
    const pods = await runningPods(kubernetes);
    return typeof pods === 'string' ? [pods] : await check(kubernetes, pods);
  });
}

function withKubernetes(check: (kubernetes: Kubernetes) => Promise<readonly string[] | Outcome>): Check {
  return async (site) => {
    const [first] = site.nodes;
    if (first === undefined || !(await has(site, first, 'k3s')))
      return skipped('this image has no k3s layer');
    const server = serverOf(site);
    if (server === undefined) return skipped('no Kubernetes server is running; use cluster up --k3s');
    const kubectl: Kubernetes['kubectl'] = (argv, input) =>
      onNode(site, server, ['kubectl', '--namespace', NAMESPACE, ...argv], {
        timeoutMs: LIMIT_MS + 10_000,
        ...(input === undefined ? {} : { input }),
      });
    const found = await check({ site, server, kubectl });
    return 'result' in found
      ? found
      : failedFor(found, inside(site, server, 'kubectl get pods --all-namespaces --output wide'));
  };
}

/** A node that runs the API of Kubernetes. */
export function serverOf(site: Site): RunningNode | undefined {
  const isServer = ({ name }: RunningNode) =>
    statusOf(site, name)?.workloads?.some((each) => each.name === 'k3s-server' && each.state === 'running');
  return site.nodes.find(isServer);
}

const imagesSchema = z.object({ images: z.array(z.object({ repoTags: z.array(z.string()) })) });

/** One on each node, all ready; started by the first check that needs them. @returns why not */
async function runningPods({ site, server, kubectl }: Kubernetes): Promise<readonly Pod[] | string> {
  const listed = await onNode(site, server, ['crictl', 'images', '--output', 'json']);
  if (listed.exitCode !== 0) return saidBy(listed);
  // Every pod stands on it, so every node has it.
  const tags = imagesSchema.parse(JSON.parse(listed.stdout)).images.flatMap(({ repoTags }) => repoTags);
  const image = tags.find((tag) => /\bpause:/.test(tag));
  if (image === undefined) return `${server.name} has no image for pods`;
  const applied = await kubectl(['apply', '--filename', '-'], manifest(image));
  if (applied.exitCode !== 0) return saidBy(applied);
  const ready = await kubectl(['rollout', 'status', `daemonset/${SERVICE}`, WAIT]);
  if (ready.exitCode !== 0) {
    const events = await kubectl(['get', 'events', '--field-selector', 'type=Warning', '--no-headers']);
    return `${saidBy(ready)}\n${events.stdout.trim().split('\n').slice(-3).join('\n')}`.trim();
  }
  const row = '{.metadata.name} {.spec.nodeName} {.status.podIP}{"\\n"}';
  const path = `jsonpath={range .items[?(@.status.phase=="Running")]}${row}{end}`;
  const pods = await kubectl(['get', 'pods', '--selector', `app=${SERVICE}`, '--output', path]);
  return pods.stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const [name = '', node = '', address = ''] = line.split(' ');
      return { name, node, address };
    });
}
