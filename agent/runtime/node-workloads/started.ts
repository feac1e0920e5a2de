import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../base/host.ts';
import { readRecord } from '../../base/own-record.ts';
import type { Paths } from '../../base/paths.ts';
import type { NodeUnit } from '../contract/workload.ts';

const LIMIT = 64 * 1024;

const unitName = z.templateLiteral(['node-', z.string()]);
const recordSchema = z.array(z.object({ workload: z.string(), units: z.array(unitName) }));

/**
 * The units of workloads that were started since boot, in order. The units outlive the agent, and only their workload
 * can describe them while it is configured: so each is recorded before its start, for a later stop.
 */
export interface Started {
  /** Of one workload. */
  of(workload: string): readonly NodeUnit['name'][];
  workloads(): readonly string[];
  /** None: it is forgotten. */
  put(workload: string, units: readonly NodeUnit['name'][]): Promise<void>;
}

export async function loadStarted({ run }: Pick<Paths, 'run'>): Promise<Started> {
  const file = path.join(run, 'workloads.json');
  let record = (await readRecord(file, LIMIT, recordSchema)) ?? [];
  return {
    of: (workload) => record.find((entry) => entry.workload === workload)?.units ?? [],
    workloads: () => record.map(({ workload }) => workload),
    async put(workload, units) {
      const others = record.filter((entry) => entry.workload !== workload);
      const at = record.findIndex((entry) => entry.workload === workload);
      const next =
        units.length === 0
          ? others
          : others.toSpliced(at < 0 ? others.length : at, 0, { workload, units: [...units] });
      await files.makeFolder(run, 0o755);
      await files.writeVolatile(file, `${JSON.stringify(next)}\n`, 0o600);
      record = next;
    },
  };
}
