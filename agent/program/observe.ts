import type { Controller } from '../cluster/engine/controller.ts';
import type { Resources } from '../cluster/engine/resources.ts';
import { changesBetween, type Observed } from '../cluster/events/changes.ts';
import type { Events } from '../cluster/events/recorder.ts';
import type { FoundCondition } from '../node/status/status.ts';

interface ObserveDeps {
  readonly events: Events;
  /** Everything as it is now. */
  readonly snapshot: () => Observed;
  /** Takes a function to call when that has changed. */
  readonly subscribe: (changed: () => void) => void;
}

const REST_MS = 1_000;
/** For the result of a write to the file. */
const LOOK_MS = 30_000;

/** All resources, in the order in which data passes them. */
export const RESOURCES = [
  'facts',
  'clusterKey',
  'links',
  'contacts',
  'ownCard',
  'cards',
  'gossip',
  'mesh',
  'timers',
  'consensus',
  'registry',
  'core',
  'roles',
  'workloads',
] as const satisfies readonly (keyof Resources)[];

/** Writes down what changes: one look a second at most, so that a storm of changes is few events. */
export function observeController({ events, snapshot, subscribe }: ObserveDeps): Controller {
  let before: Observed = {};
  let counted = 0;
  return {
    name: 'events',
    inputs: [],
    outputs: [],
    whileHalted: true,
    subscribe,
    async reconcile() {
      const after = snapshot();
      for (const happening of changesBetween(before, after)) events.record(happening);
      before = after;
      // Others record events too, and all are written in the background.
      const againMs = events.count() === counted ? LOOK_MS : REST_MS;
      counted = events.count();
      return { conditions: unwritten(events.problem()), againMs, restMs: REST_MS };
    },
    close: () => events.flush(),
  };
}

function unwritten(problem: string | undefined): FoundCondition[] {
  if (problem === undefined) return [];
  return [
    {
      code: 'events.unwritten',
      state: 'failed',
      summary: `events are kept in memory only: ${problem}`,
      endedBy: 'free some disk space, or check dmesg for write errors',
    },
  ];
}
