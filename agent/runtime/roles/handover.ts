/**
 * Roles across a planned restart of the agent. Their units keep running, and the next run goes on with the same key and
 * fence. Other nodes see only a longer lease, and `clusteros-lease@.service` kills the units at its end.
 */

import * as path from 'node:path';
import * as z from 'zod';
import { files } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import { readRecord } from '../../base/own-record.ts';
import type { Paths } from '../../base/paths.ts';
import { createTurns } from '../../cluster/engine/serial-queue.ts';
import type { RoleHold } from './role-hold.ts';

/** `RestartKillSignal=` of the agent's unit: systemd sends it in place of SIGTERM when a start follows. */
export const RESTART_SIGNAL = 'SIGUSR2';

const MOST_BYTES = 16 * 1024;
const revision = z.string().regex(/^\d+$/);
const schema = z.object({
  /** UUID: a fence means nothing in another cluster. */
  cluster: z.string(),
  roleHolds: z.record(
    z.string(),
    z.object({
      fence: revision,
      mod: revision,
      provenMs: z.number(),
      leaseMs: z.number(),
      since: z.string(),
    }),
  ),
});

type Left = z.infer<typeof schema>;

interface Held {
  readonly role: { readonly name: string };
  readonly roleHold: Pick<RoleHold, 'handOver' | 'resume' | 'resign'>;
}

interface Handover {
  /** Before anything else. Without a handover the last run may have been killed: all roles are stopped. */
  begin(): Promise<void>;
  /** Once the node may hold roles. @param cluster its UUID */
  resume(roles: readonly Held[], cluster: string | undefined): Promise<void>;
  /** Stop what was handed over and is not resumed yet. */
  abandon(): Promise<void>;
  /** For the next run. Roles that cannot go on are given back. */
  leave(roles: readonly Held[], cluster: string | undefined): Promise<void>;
}

export function createHandover(
  { paths, log }: { readonly paths: Pick<Paths, 'run'>; readonly log: Pick<Log, 'info'> },
  stopAll: () => Promise<void>,
): Handover {
  // Its times count from this boot.
  const file = path.join(paths.run, 'handover.json');
  const { exclusive } = createTurns();
  let pending: Left | undefined;
  let hasBegun = false;

  /** Once only: an agent that crashes later must not find it again. */
  const read = async () => {
    pending ??= await readRecord(file, MOST_BYTES, schema);
    await files.remove(file);
  };
  const abandon = () =>
    exclusive(async () => {
      await read();
      if (pending === undefined) return;
      pending = undefined;
      await stopAll();
    });

  return {
    abandon,
    begin: () =>
      exclusive(async () => {
        if (hasBegun) return;
        await read();
        if (pending === undefined) await stopAll();
        hasBegun = true;
      }),
    async resume(roles, cluster) {
      if (pending === undefined) return;
      if (pending.cluster !== cluster) return await abandon();
      for (const { role, roleHold } of roles) {
        const left = pending.roleHolds[role.name];
        if (left === undefined) continue;
        log.info('role resumed after a restart', { role: role.name, fence: left.fence });
        roleHold.resume(left);
      }
      pending = undefined;
    },
    async leave(roles, cluster = '') {
      const left: Left = pending ?? { cluster, roleHolds: {} };
      const resigning: Promise<void>[] = [];
      const leaveOne = async ({ role, roleHold }: Held) => {
        const handed = await roleHold.handOver();
        if (handed === undefined) resigning.push(roleHold.resign('the agent is restarting'));
        else left.roleHolds[role.name] = handed;
      };
      await Promise.all(roles.map(leaveOne));
      if (Object.keys(left.roleHolds).length > 0)
        await files.writeVolatile(file, JSON.stringify(left), 0o600);
      await Promise.all(resigning);
    },
  };
}
