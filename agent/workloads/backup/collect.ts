import * as path from 'node:path';
import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { clock, files } from '../../base/host.ts';
import { STATES } from '../../base/records/keys.ts';
import { VERSION } from '../../base/version.ts';
import { wantsSharedHomes } from '../../cluster/accounts/homes.ts';
import { readRotation } from '../../cluster/cluster-key/rotation-records.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import { hasCoreSecret } from '../../node/identity/core-secret.ts';
import { rootOf } from '../../node/identity/key-uses.ts';
import { defineOperation } from '../../runtime/contract/operation.ts';
import { notNow } from '../../runtime/contract/preconditions.ts';
import type { ServiceContext } from '../../runtime/contract/service.ts';
import { FORMAT, type Manifest, manifestSchema, PARTS } from './manifest.ts';
import { copyState } from './states.ts';
import { inBackupFolder, workName } from './work-folder.ts';

export const collectBackup = defineOperation({
  method: 'POST',
  path: '/v1/backup/collect',
  summary:
    'copy the settings and the states of all roles to a work folder; returns the manifest, with the keys',
  request: z.strictObject({ work: workName }),
  response: manifestSchema,
  needs: ['quorum', 'registry'],
  timeoutMs: 3_600_000,
  async handle(context: ServiceContext, { work }): Promise<Manifest> {
    const { get, etcd, paths } = context;
    const folder = inBackupFolder(paths, work);
    const [self, genesis] = [selfIn(context), get('consensus')?.genesis];
    if (self === undefined || genesis === undefined) throw notNow('this node is not in a cluster yet');
    const keys = await settledKeys(context);
    await files.writeDurable(
      path.join(folder, PARTS.settings),
      JSON.stringify(self.settings, undefined, 2),
      0o600,
    );
    const states: Manifest['states'] = {};
    for (const { key } of (await etcd.range(STATES, { prefix: true, keysOnly: true })).kvs) {
      const role = key.slice(STATES.length);
      const record = await copyState(context, role, folder);
      if (record !== undefined) states[role] = record;
    }
    return {
      version: FORMAT,
      takenAt: clock.wallClock().toISOString(),
      agent: VERSION,
      name: self.settings.cluster.name,
      lineage: [genesis.uuid, ...(genesis.ancestors ?? [])],
      nodes: { ...get('registry')?.names },
      accounts: get('registry')?.accounts?.users.length ?? 0,
      servedHomes: wantsSharedHomes(context) && self.settings.workloads.home.mount.source === '',
      keys,
      states,
      warnings: [],
    };
  },
});

/** @throws AgentError `backup.rotation`: the new key of a rotation is sealed for machines that a restore does not have */
async function settledKeys({ get, etcd }: ServiceContext): Promise<Manifest['keys']> {
  const { phase = 'done' } = (await readRotation(etcd))?.rotation ?? {};
  const held = get('clusterKey');
  const root = held && rootOf(held, held.current);
  if (
    held === undefined ||
    root === undefined ||
    held.next ||
    phase !== 'done' ||
    get('registry')?.locksOut
  ) {
    throw new AgentError({
      code: 'backup.rotation',
      exit: 'notDone',
      message: 'the cluster key is being replaced',
      fix: 'retry when node-agent status no longer shows the rotation',
    });
  }
  return {
    cluster: held.current.toString('base64'),
    core: hasCoreSecret(held.current) ? root.toString('base64') : undefined,
    rotation: held.reached,
  };
}
