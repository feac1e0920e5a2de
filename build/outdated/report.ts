import { keyOf } from '../cache.ts';
import type { Definition } from '../definition/definition.ts';
import { readHostFacts } from '../definition/host-facts.ts';
import { makePlan } from '../definition/make-plan.ts';
import { files, thisMachine } from '../host.ts';
import { fetchIndexes } from './indexes.ts';
import type { System } from './installed.ts';
import type { Comparison } from './policy.ts';

/** Of the nodes or artifacts that have the same packages. */
export interface Report extends Comparison {
  readonly names: readonly string[];
  readonly base: string;
  readonly adopted: boolean;
  readonly packages: number;
  readonly archive: { readonly mirror: string; readonly date: string };
}

/** Compare with today's archive, also where the definition builds from a snapshot. @throws as {@link fetchIndexes} */
export async function reportsOn(
  systems: readonly System[],
  definition: Definition,
  mirror: string | undefined,
  signal: AbortSignal,
): Promise<Report[]> {
  const host = await readHostFacts();
  const current = { ...definition, base: { ...definition.base, snapshot: undefined } };
  const reports: Report[] = [];
  for (const [base, ofBase] of Map.groupBy(systems, (system) => system.base)) {
    // A stick has every component, firmware too.
    const plan = makePlan(current, host, { base, mirror, target: 'usb' });
    const folder = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-indexes');
    try {
      // Below root, apt downloads as a user of its own.
      await files.setMode(folder, 0o755);
      const indexes = await fetchIndexes(plan, folder, signal);
      const archive = { mirror: plan.apt.mirror, date: new Date(indexes.date * 1000).toISOString() };
      for (const alike of Map.groupBy(ofBase, ({ adopted, packages }) =>
        keyOf([adopted, packages]),
      ).values()) {
        const [{ adopted, packages }] = alike as [System];
        const names = alike.map(({ name }) => name);
        reports.push({
          names,
          base,
          adopted,
          packages: packages.length,
          archive,
          ...(await indexes.compare(packages)),
        });
      }
    } finally {
      await files.remove(folder);
    }
  }
  return reports;
}
