import * as z from 'zod';
import { parseValue } from '../../base/records/records.ts';
import type { View } from '../engine/controller.ts';
import type { Registry } from './registry.ts';

/** The name of an upgrade's record in `registry.kept`. */
export const UPGRADE = 'upgrade';
/** Longer than the longest trial and two starts of a slow server. After it, the node counts as lost. */
export const PLANNED_ABSENCE_MS = 90 * 60_000;
/** The fix for a change that cannot run beside a planned absence. */
export const AFTER_RESTARTS =
  'run node-agent upgrade pause, and retry when upgrade status shows no node restarting or on trial';

const turns = z.object({ cluster: z.string(), restarting: z.array(z.string()) });
/** The record outlives its upgrade, and each pass of an idle node asks. */
const PARSED = new WeakMap<object, z.infer<typeof turns> | undefined>();

/** Ids of the nodes that restart for an upgrade: nothing replaces them, and they get no new duty. Pure. */
export function plannedAbsences(
  registry: Registry | undefined,
  cluster: string | undefined,
): ReadonlySet<string> {
  const kept = registry?.kept?.[UPGRADE];
  const record = kept && PARSED.getOrInsertComputed(kept, () => parseValue(turns, kept.value));
  return new Set(record?.cluster === cluster ? record?.restarting : []);
}

export function plannedAbsencesIn({ get }: Pick<View, 'get'>): ReadonlySet<string> {
  return plannedAbsences(get('registry'), get('consensus')?.genesis?.uuid);
}
