import { changedLabels, type Labels } from '../../base/config/labels.ts';
import type { Registry } from './registry.ts';

/** The labels of every registered node, by its id: those of its settings, with the changes of operators. Pure. */
export function nodeLabels(registry?: Pick<Registry, 'nodes' | 'labels'>): ReadonlyMap<string, Labels> {
  const { nodes = [], labels: changes = {} } = registry ?? {};
  return new Map(nodes.map(({ id, labels = {} }) => [id, changedLabels(labels, changes[id])]));
}
