import { boottime, clock } from '../../../agent/base/host.ts';
import { VERSION } from '../../../agent/base/version.ts';
import type { Controller } from '../../../agent/cluster/engine/controller.ts';
import { selfIn } from '../../../agent/cluster/engine/self.ts';
import { ANSWER_MS, writeLastKnown } from '../../../agent/interface/api/last-known.ts';
import { statusDocument } from '../../../agent/interface/api/view.ts';
import { inWallTime, standingOf } from '../../../agent/node/status/standing.ts';
import type { Snapshots } from '../../../agent/program/snapshot.ts';
import type { Machine } from './machine.ts';

/** The pace of `agent/program/daemon.ts`. */
const [REWRITE_MS, REST_MS, REST_OF_A_NODE_MS] = [60_000, 200, 60];

/** In place of the daemon's loop, whose other work belongs to a process: composes and writes the last known status. */
export function statusController(
  { name, paths }: Machine,
  snapshot: Snapshots,
  startedMs: number,
): Controller {
  return {
    name: 'status',
    inputs: [],
    outputs: [],
    async reconcile(view) {
      const nowMs = boottime.sinceBootMs();
      const standing = standingOf(view.get('facts'), snapshot.conditions(), undefined, nowMs);
      const status = {
        ...inWallTime(standing, startedMs, nowMs, clock.wallClock()),
        ...{
          name,
          id: selfIn(view)?.identity.id,
          version: VERSION,
          pid: process.pid,
          addresses: [],
          seed: [],
        },
        cluster: { name: undefined, keyFingerprint: undefined },
      };
      const cluster = snapshot.view();
      await writeLastKnown(paths, statusDocument(status, cluster), ANSWER_MS);
      return { againMs: REWRITE_MS, restMs: REST_MS + REST_OF_A_NODE_MS * cluster.members.length };
    },
  };
}
