/** Where the settings of this node are not those of the cluster, or of other nodes. */
import { digestsOf, type Explained, explain } from '../../base/config/layers.ts';
import { shouldAgree } from '../../base/config/scope.ts';
import { changedBetween } from '../../base/config/values.ts';
import { firstFew } from '../../base/terminal/table.ts';
import type { Facts } from '../../node/status/facts.ts';
import type { View } from '../engine/controller.ts';
import { selfIn } from '../engine/self.ts';

/** One line for each kind of difference. They are no conditions: a node that differs on purpose stays ready. */
export function differencesIn(get: View['get']): string[] {
  const facts = get('facts');
  const line = (text: string, items: readonly string[]) =>
    items.length === 0 ? [] : [`${text}: ${firstFew(items)}`];
  const rows = contestedIn(facts);
  const wins = rows.filter(({ origin }) => origin !== 'cluster');
  const loses = rows.filter(({ origin }) => origin === 'cluster');
  const skipped = facts?.sources?.skipped ?? [];
  return [
    ...line(
      "own value differs and overrides the cluster's",
      wins.map((it) => `${it.setting} (${it.origin})`),
    ),
    ...line(
      "own value differs, the cluster's applies",
      loses.map((it) => `${it.setting} (${it.overrides[0]?.origin})`),
    ),
    ...line(
      'ignored',
      skipped.map(({ setting, reason }) => `${setting} (${reason})`),
    ),
    ...againstOthers(get),
  ];
}

/** The cluster's settings that are not in force here. Pure. */
export function unusedIn(facts: Facts | undefined): string[] {
  const overridden = contestedIn(facts).filter(({ origin }) => origin !== 'cluster');
  const skipped = facts?.sources?.skipped.filter(({ origin }) => origin === 'cluster') ?? [];
  return [...overridden, ...skipped].map(({ setting }) => setting);
}

export function nameIn(get: View['get'], node: string): string {
  return Object.entries(get('registry')?.names ?? {}).find(([, id]) => id === node)?.[0] ?? node;
}

function contestedIn(facts: Facts | undefined): Explained[] {
  if (facts?.settings.settings === undefined || facts.sources?.layers.cluster === undefined) return [];
  return explain(facts.settings.settings, facts.sources.layers).filter(({ origin, overrides }) =>
    overrides.some((it) => origin === 'cluster' || it.origin === 'cluster'),
  );
}

function againstOthers(get: View['get']): string[] {
  const self = selfIn({ get });
  if (self === undefined) return [];
  const own = digestsOf(self.settings);
  const alive = new Set(
    get('gossip')
      ?.members.filter(({ status }) => status === 'alive')
      .map(({ id }) => id),
  );
  const others = (get('registry')?.nodes ?? [])
    .filter(({ id }) => alive.has(id) && id !== self.identity.id)
    .map(({ id, settings = own }) => ({ id, differ: changedBetween(own, settings).filter(shouldAgree) }))
    .filter(({ differ }) => differ.length > 0);
  if (others.length === 0) return [];
  const names = firstFew(others.map(({ id }) => nameIn(get, id)).sort());
  const settings = firstFew([...new Set(others.flatMap(({ differ }) => differ))]);
  return [
    `differ from those of ${names}: ${settings}; to give all nodes one value, run node-agent config set`,
  ];
}
