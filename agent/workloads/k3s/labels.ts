import type { LabelChanges, Labels } from '../../base/config/labels.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import type { Registry } from '../../cluster/registry/registry.ts';
import { ID_LABEL, LABELS, LEAVING_LABEL } from './config.ts';
import type { Kube } from './kube.ts';
import type { KubeNode } from './kube-answers.ts';

/** Labels of Kubernetes by which Cluster-OS knows a node: no label of an operator replaces them. */
const RESERVED: readonly string[] = [ID_LABEL, LEAVING_LABEL];

/**
 * Give the nodes of Kubernetes the labels of the registry, `disk: ssd` as `clusteros.io/disk=ssd`. One request for each
 * node where something differs. @throws AgentError `k3s.no-answer`
 */
export async function followLabels(
  kube: Pick<Kube, 'label'>,
  nodes: readonly KubeNode[],
  registry: Pick<Registry, 'nodes' | 'labels'>,
): Promise<void> {
  const own = nodeLabels(registry);
  for (const node of nodes) {
    const wanted = own.get(node.id ?? '');
    const changes = wanted === undefined ? {} : labelChanges(node.labels, wanted);
    if (Object.keys(changes).length > 0) await kube.label(node.name, changes);
  }
}

/**
 * What to change of a node's labels in Kubernetes; null removes one. Every label of Cluster-OS is valid there, behind the
 * prefix. Pure.
 *
 * @param found all that it has
 */
export function labelChanges(found: Labels, wanted: Labels): LabelChanges {
  const next = Object.fromEntries(Object.entries(wanted).map(([key, value]) => [`${LABELS}${key}`, value]));
  const changes = Object.keys({ ...found, ...next })
    .filter((key) => key.startsWith(LABELS) && !RESERVED.includes(key) && found[key] !== next[key])
    .map((key) => [key, next[key] ?? null]);
  return Object.fromEntries(changes);
}
