/** What an operator types on a light node. */
import { randomUUID } from 'node:crypto';
import { clock } from '../../../agent/base/host.ts';
import { KEYS } from '../../../agent/base/records/keys.ts';
import { selfIn } from '../../../agent/cluster/engine/self.ts';
import { UPGRADE } from '../../../agent/cluster/registry/planned-absence.ts';
import { rotateKey } from '../../../agent/interface/operations/key.ts';
import type { ServiceContext } from '../../../agent/runtime/contract/service.ts';
import { defaultBatch, started } from '../../../agent/workloads/upgrade/changes.ts';
import { BUILDS } from './machine.ts';

export const COMMANDS = {
  async rotateKey(context: ServiceContext): Promise<void> {
    await rotateKey.handle({ ...context, now: clock.wallClock }, {});
  },
  /** The record that `upgrade start` writes; there is no bundle to verify. */
  async startUpgrade(context: ServiceContext): Promise<void> {
    const upgrade = started(undefined, {
      ...{ bundle: '0'.repeat(64), build: BUILDS.new, epoch: 2, trialSeconds: 600, back: false, skipped: [] },
      run: randomUUID(),
      cluster: context.get('consensus')?.genesis?.uuid ?? '',
      source: selfIn(context)?.identity.id ?? '',
      batch: defaultBatch(context.members().length),
    });
    await context.etcd.put(KEYS.kept(UPGRADE), JSON.stringify(upgrade));
  },
  /** @returns etcd's revision, which counts its writes */
  async revision({ etcd }: ServiceContext): Promise<number> {
    return Number((await etcd.range(KEYS.admission)).revision);
  },
} as const;
