import * as z from 'zod';
import { clock } from '../../base/host.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { until } from '../../runtime/contract/poll.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';
import { askServers } from './ask-servers.ts';
import type { Kube } from './kube.ts';
import { serversIn } from './seats.ts';

/** Kinds of questions to servers: a node leaves, shuts down, or is back. */
export const [LEAVE, SHUTDOWN, RETURN] = ['kubernetes-leave', 'kubernetes-shutdown', 'kubernetes-return'];

/** `NAMESPACE/NAME` of the pods that are still on the node. */
const answerSchema = z.object({ pods: z.array(z.string()).readonly() });

/** Pods with a PodDisruptionBudget may need others first. What is still there then, ends with the node. */
const LIMIT_MS = 120_000;
const AGAIN_MS = 2_000;
/** Longer than an election among the servers. Without any server no pod can move. */
const SILENT_MS = 10_000;

/** What a server answers. @param id of the node that asks */
export async function answerLeaving(
  kube: Kube,
  id: string,
  kind: string,
): Promise<z.infer<typeof answerSchema>> {
  const node = (await kube.nodes()).find((each) => each.id === id);
  if (node === undefined) return { pods: [] };
  if (kind !== RETURN) return { pods: await kube.evacuate(node, { returns: kind === SHUTDOWN }) };
  if (node.isLeaving) await kube.welcome(node.name);
  return { pods: [] };
}

/** Before a restart of this node. Undefined when no server answers. */
export async function podsToWaitFor(
  context: Pick<NodeContext, 'ask' | 'view'>,
): Promise<string[] | undefined> {
  return (await askServers(context, SHUTDOWN, answerSchema))?.pods.map((pod) => `pod ${pod}`);
}

/** Moves the pods of this node to others, and takes pods again when the node is back or has stayed. */
export function createEvacuation() {
  /** Kubernetes may keep pods from this node, also since before this agent started. */
  let mayBeCordoned = true;
  /** Set while the node leaves. */
  let awaited: readonly string[] | undefined;

  const evacuate = async (
    context: NodeContext,
    kind: string,
    signal: AbortSignal,
  ): Promise<readonly string[]> => {
    let answer: z.infer<typeof answerSchema> | undefined;
    const isAnswered = async () => {
      answer = await askServers(context, kind, answerSchema);
      return answer !== undefined || serversIn(context.view).length === 0;
    };
    await until(isAnswered, SILENT_MS, signal);
    mayBeCordoned = true;
    return answer?.pods ?? [];
  };

  return {
    /** k3s starts. */
    begin(): void {
      [mayBeCordoned, awaited] = [true, undefined];
    },
    drain: async (context: NodeContext, signal: AbortSignal) =>
      (await evacuate(context, SHUTDOWN, signal)).map((pod) => `pod ${pod}`),
    async leave(context: NodeContext, signal: AbortSignal): Promise<void> {
      const untilMs = clock.monotonicMs() + LIMIT_MS;
      awaited = [];
      while (!signal.aborted && clock.monotonicMs() < untilMs) {
        awaited = await evacuate(context, LEAVE, signal);
        if (awaited.length === 0) return;
        await clock.pause(AGAIN_MS, signal);
      }
    },
    async tend(context: NodeContext): Promise<readonly FoundCondition[]> {
      if (awaited !== undefined) return awaited.length === 0 ? [] : [moving(awaited)];
      if (mayBeCordoned && !context.isDraining()) {
        mayBeCordoned = (await askServers(context, RETURN, answerSchema)) === undefined;
      }
      return [];
    },
  };
}

function moving(pods: readonly string[]): FoundCondition {
  return {
    code: 'k3s.draining',
    state: 'waiting',
    summary: 'waiting for pods to move to other nodes before this node leaves',
    evidence: pods.slice(0, 10).join(', '),
    endedBy:
      'wait up to two minutes; to see what blocks them, run kubectl get poddisruptionbudgets --all-namespaces',
  };
}
