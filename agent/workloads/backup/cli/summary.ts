import { printable } from '../../../base/terminal/table.ts';
import { rows } from '../../../interface/cli/context.ts';
import type { Manifest } from '../manifest.ts';

/** A manifest without its secrets. */
interface Summary extends Pick<Manifest, 'takenAt' | 'agent' | 'accounts' | 'warnings'> {
  readonly file: string;
  readonly cluster: string;
  readonly nodes: readonly string[];
  readonly contents: readonly string[];
}

export function summaryOf(
  file: string,
  { name, takenAt, agent, accounts, nodes, states, kubernetes, warnings }: Manifest,
): Summary {
  const contents = [
    'etcd',
    'keys',
    'settings',
    ...Object.keys(states),
    ...(kubernetes ? ['kubernetes'] : []),
  ];
  return { file, cluster: name, takenAt, agent, accounts, nodes: Object.keys(nodes), contents, warnings };
}

export function describe({ cluster, takenAt, accounts, nodes, contents, warnings }: Summary): string {
  return rows([
    ['cluster', printable(cluster)],
    ['taken', takenAt],
    ['nodes', String(nodes.length)],
    ['accounts', String(accounts)],
    ['contents', contents.join(', ')],
    ...warnings.map((text) => ['warning', printable(text)] as const),
  ]);
}
