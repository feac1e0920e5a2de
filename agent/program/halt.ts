import { clock } from '../base/host.ts';
import type { Log } from '../base/log.ts';
import type { Controller } from '../cluster/engine/controller.ts';
import type { HaltReason } from '../cluster/engine/halt-reason.ts';
import type { Units } from '../cluster/engine/units.ts';

interface HaltDeps {
  readonly units: Units;
  readonly tearDownMesh: () => Promise<void>;
  readonly resignRoles: (reason: string) => Promise<void>;
  readonly stopWorkloads: (reason: string) => Promise<void>;
  readonly log: Log;
  /** The reason as of now, if there is one. */
  readonly reason: () => HaltReason | undefined;
  /** Restarts the agent; called when the reason is gone. */
  readonly again: () => void;
}

const LOOK_MS = 1_000;
const STOP_MS = 5_000;
/** Most passes are over by then; what starts later is seen by its unit. */
const UNDER_WAY_MS = 10_000;
const ENGINES = ['etcd', 'serf', 'wireguard'] as const;

/**
 * Stops the engines of a node that must not participate: a clone, or a node that has left or is being reset. Data on
 * disk stays. When the reason is gone, the other controllers start everything again.
 */
export function haltController({
  units,
  tearDownMesh,
  resignRoles,
  stopWorkloads,
  log,
  reason,
  again,
}: HaltDeps): Controller {
  let stopped: string | undefined;
  let sinceMs = 0;
  return {
    name: 'halt',
    inputs: ['facts', 'cards', 'contacts'],
    outputs: [],
    whileHalted: true,
    async reconcile() {
      const why = reason();
      if (why === undefined) {
        if (stopped !== undefined) {
          log.info('the node participates in its cluster again', { after: stopped });
          again();
        }
        // The engine calls when a halt begins.
        return {};
      }
      if (stopped === undefined) {
        log.warning('the node does not participate in its cluster', { reason: why.code });
        await resignRoles(why.code);
        await stopWorkloads(why.code);
        sinceMs = clock.monotonicMs();
      }
      // A pass of another controller that was under way when the halt began may still start an engine.
      const runs = await Promise.all(ENGINES.map(async (name) => (await units.observe(name)).state));
      if (runs.includes('running') || clock.monotonicMs() - sinceMs < UNDER_WAY_MS) {
        await Promise.all((['etcd', 'serf'] as const).map((name) => units.stop(name, STOP_MS)));
        await tearDownMesh();
      }
      stopped = why.code;
      return { conditions: why.condition === undefined ? [] : [why.condition], againMs: LOOK_MS };
    },
  };
}
