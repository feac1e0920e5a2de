import * as z from 'zod';
import { parseValue } from '../../base/records/records.ts';
import type { Registry } from './registry.ts';

/** The name of an upgrade's record in `registry.kept`. */
export const UPGRADE = 'upgrade';
/** Longer than the longest trial and two starts of a slow server. After it, the node counts as lost. */
export const PLANNED_ABSENCE_MS = 90 * 60_000;

const turns = z.object({ cluster: z.string(), restarting: z.array(z.string()) });

/** Ids of the nodes that restart for an upgrade: nothing replaces them, and they get no new duty. Pure. */
export function plannedAbsences(
  registry: Registry | undefined,
  cluster: string | undefined,
): ReadonlySet<string> {
  const value = registry?.kept?.[UPGRADE]?.value;
  const record = value === undefined ? undefined : parseValue(turns, value);
  return new Set(record?.cluster === cluster ? record?.restarting : []);
}
