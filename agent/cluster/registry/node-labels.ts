import { changedLabels, type Labels } from '../../base/config/labels.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Registry } from './registry.ts';

/** The labels of every registered node, by its id: those of its settings, with the changes of operators. Pure. */
export function nodeLabels(registry?: Pick<Registry, 'nodes' | 'labels'>): ReadonlyMap<string, Labels> {
  return labelsOf(registry?.nodes, registry?.labels);
}

const labelsOf = lastResult(
  (nodes: Registry['nodes'] | undefined, changes: Registry['labels']): ReadonlyMap<string, Labels> =>
    new Map(nodes?.map(({ id, labels = {} }) => [id, changedLabels(labels, changes?.[id])])),
);
