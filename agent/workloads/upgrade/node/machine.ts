/** The effects of a {@link Machine} on a real node. */
import * as path from 'node:path';
import * as z from 'zod';
import { expected } from '../../../base/errors.ts';
import { boottime, files, programs } from '../../../base/host.ts';
import { readRecord } from '../../../base/own-record.ts';
import { KEYS } from '../../../base/records/keys.ts';
import { UPGRADE } from '../../../cluster/registry/planned-absence.ts';
import { isOnTrial } from '../../../cluster/settings/store.ts';
import { recordSerial } from '../../../node/release/trust.ts';
import type { RunningImage } from '../../../node/slots/running-image.ts';
import type { Slots } from '../../../node/slots/slots.ts';
import type { ServiceContext } from '../../../runtime/contract/service.ts';
import { jobsWithProcesses } from '../../slurm/node-updates.ts';
import { mayRestart } from '../order.ts';
import { parseUpgrade } from '../record.ts';
import { createDrain } from './drain.ts';
import { judgeGate, whatWorks } from './gate.ts';
import { writeJournal } from './journal.ts';
import type { Machine } from './participant.ts';
import { createStage } from './stage.ts';

/** systemd ends any shutdown after 30 minutes. */
const SHUTDOWN_MS = 35 * 60_000;

export function realMachine(
  context: ServiceContext,
  slots: Slots,
  image: RunningImage,
  me: string,
  signal: AbortSignal,
): Machine {
  const { paths, get, etcd } = context;
  const armedAt = path.join(paths.run, 'upgrade-armed');
  return {
    ...image,
    id: me,
    save: (journal) => writeJournal(paths, journal),
    stage: createStage({ context, slots, me, imageId: image.id, signal }),
    hasJobs: async () => (await jobsWithProcesses()).length > 0,
    drain: createDrain(context, me),
    baseline: async () => ({
      expected: await whatWorks(context),
      keptRoles: get('roles')?.some(({ state }) => state === 'holding') ?? false,
    }),
    async mayRestart() {
      const read = await etcd.range(KEYS.kept(UPGRADE)).catch((error) => expected(error, 'etcd.'));
      const upgrade = parseUpgrade(context, read?.kvs[0]?.value);
      if (upgrade?.state !== 'running' || !upgrade.restarting.includes(me) || upgrade.skipped.includes(me))
        return false;
      // It would be taken back for this node's silence.
      if (isOnTrial(get('registry')?.settingsStamp)) return false;
      const voters = get('consensus')?.voters ?? [];
      const alive = context.members().filter(({ id, status }) => status === 'alive' && voters.includes(id));
      return !voters.includes(me) || mayRestart(voters.length, voters.length - alive.length);
    },
    async arm(trialSeconds) {
      await files.writeVolatile(armedAt, `${boottime.sinceBootMs()}`, 0o600);
      await slots.arm(trialSeconds);
    },
    async isArmed() {
      const atMs = await readRecord(armedAt, 64, z.number());
      return atMs !== undefined && boottime.sinceBootMs() - atMs < SHUTDOWN_MS;
    },
    async isShuttingDown() {
      const asked = programs.run(['systemctl', 'is-system-running'], { timeoutMs: 10_000 });
      return (await asked.catch((error) => expected(error, 'program.')))?.stdout.trim() === 'stopping';
    },
    gate: (expected) => judgeGate(context, expected),
    async commit(serial) {
      await slots.commit();
      if (serial !== undefined) await recordSerial(paths, 'image', serial);
    },
  };
}
