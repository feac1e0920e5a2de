import type { Observation } from '../observation.ts';

/** What a node saw that started long ago, expects three and neither bootstraps nor joins: alone, but for what is given. */
export function observationOf(self: string, more: Partial<Observation> = {}): Observation {
  return {
    ...{ self, nowMs: 100_000, startedMs: 0, expect: 3, bootstrap: false, joins: false },
    ...{ present: [], known: [], lastSeenMs: new Map(), geneses: [] },
    ...more,
  };
}
