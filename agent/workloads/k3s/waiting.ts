import type { NodeContext, Obstacle } from '../../runtime/contract/workload.ts';

/** k3s logs these at the level `info`, and retries without end (1.34). */
const WAITS =
  /msg="(Waiting (?:to retrieve agent|to join|for other members)(?:[^"\\]|\\.)*|[^"]*unhealthy cluster[^"]*)"/;
const LONGEST = 300;

const ENDINGS = [
  [/unhealthy cluster/, 'bring the dead server back, or run node-agent evict to replace it now'],
  [
    /password rejected|duplicate/i,
    'run kubectl delete node NAME on another node, with the name of this node',
  ],
] as const;

/** Why k3s runs on this node and does not serve. @param seen from outside, for a k3s that does not say it */
export async function whyWaiting(
  { lastLines }: Pick<NodeContext, 'lastLines'>,
  kind: 'server' | 'agent',
  seen: string,
): Promise<Obstacle> {
  const said = (await lastLines(`node-k3s-${kind}`)).flatMap((line) => WAITS.exec(line)?.[1] ?? []).at(-1);
  const [, endedBy = `wait a minute; if this persists, see journalctl -u clusteros-node-k3s-${kind}`] =
    ENDINGS.find(([pattern]) => pattern.test(said ?? '')) ?? [];
  return { reason: `Kubernetes is starting here: ${said?.slice(0, LONGEST) ?? seen}`, endedBy };
}
