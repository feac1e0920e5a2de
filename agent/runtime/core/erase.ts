import * as path from 'node:path';
import { expected } from '../../base/errors.ts';
import { files, folders } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import { asidesIn } from '../../cluster/consensus/data.ts';
import { snapshotFolder } from '../../cluster/consensus/snapshots.ts';
import type { FoundCondition, View } from '../../cluster/engine/controller.ts';
import { selfIn } from '../../cluster/engine/self.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import type { Workload } from '../contract/workload.ts';
import { type CommitRecord, readRecord } from '../replica/record.ts';
import { type Stores, storesFolder } from '../replica/stores.ts';

export interface EraseDeps {
  readonly paths: Pick<Paths, 'state'>;
  readonly get: View['get'];
  readonly etcd: Pick<EtcdClient, 'range'>;
  readonly workloads: readonly Workload[];
  readonly states: Pick<Stores, 'erase'>;
  readonly log: Pick<Log, 'info'>;
}

/** Remove what a worker must not hold, as far as core nodes have it. Safe to repeat. @returns what an operator must decide */
export async function eraseSecrets(deps: EraseDeps): Promise<readonly FoundCondition[]> {
  const { paths, workloads, log } = deps;
  const within = (name: string) => path.join(paths.state, name);
  const erase = async (places: readonly string[]) => {
    for (const folder of await existing(places)) {
      await folders.removeTree(folder);
      log.info('erased what only core nodes keep', { folder });
    }
  };
  const asides = await asidesIn(paths.state);
  // Of a cluster that was left or recovered: this may be the only copy.
  const kept = await existing([
    ...asides.flatMap(({ folder, isCopied }) => (isCopied ? [] : [folder])),
    `${storesFolder(paths)}.old`,
  ]);
  await erase([
    ...asides.flatMap(({ folder, isCopied }) => (isCopied ? [folder] : [])),
    snapshotFolder(paths.state),
    ...workloads.flatMap(({ coreFolders = [] }) => coreFolders.map(within)),
  ]);
  for (const role of workloads) {
    if (role.placement !== 'holder' || role.state === undefined) continue;
    const { folder } = role.state;
    const places = ['', '.before', '.restoring'].map((ending) => within(folder + ending));
    const found = await existing([...places, path.join(storesFolder(paths), role.name)]);
    if (found.length === 0 || !(await isKeptElsewhere(deps, role.name))) continue;
    await deps.states.erase(role.name);
    await erase(places);
  }
  return kept.length === 0 ? [] : [leftOver(kept)];
}

/** @param core living core nodes. Pure */
function isSpare(record: CommitRecord | undefined, me: string, core: readonly string[]): boolean {
  if (record === undefined || record.at === '') return true;
  const others = record.copies.filter((id) => id !== me && core.includes(id));
  return others.length >= (record.copies.includes(me) ? 2 : 1);
}

async function isKeptElsewhere({ etcd, get }: EraseDeps, role: string): Promise<boolean> {
  const seen = await readRecord(etcd, role).catch((error) => expected(error, 'etcd.', 'replica.record'));
  const core = (get('gossip')?.members ?? []).flatMap(({ id, status }) =>
    status === 'alive' && get('core')?.includes(id) ? [id] : [],
  );
  return seen !== undefined && isSpare(seen.record, selfIn({ get })?.identity.id ?? '', core);
}

async function existing(places: readonly string[]): Promise<string[]> {
  const found = await Promise.all(places.map(files.look));
  return places.filter((_, at) => found[at] !== undefined);
}

function leftOver(kept: readonly string[]): FoundCondition {
  return {
    code: 'core.leftover',
    state: 'misconfigured',
    summary: 'this worker keeps data of an earlier cluster or membership, which may hold password hashes',
    endedBy: `if you need none of it, run sudo rm -r ${kept.join(' ')}`,
  };
}
