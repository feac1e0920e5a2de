import * as path from 'node:path';
import { clock, files, folders } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import { adoptNextKey, reachRotation } from '../../../cluster/cluster-key/rotation-store.ts';
import { saveDurable } from '../../../cluster/genesis/durable.ts';
import { saveSecrets } from '../../../node/identity/core-secret.ts';
import { loadKey } from '../../../node/identity/key-store.ts';
import { fingerprint } from '../../../node/identity/keys.ts';
import { loadRetiredKeys, retire, saveRetiredKeys } from '../../../node/identity/retired-keys.ts';
import type { StartContext } from '../../../runtime/contract/service.ts';
import type { Workload } from '../../../runtime/contract/workload.ts';
import { notesFolder } from '../../../runtime/replica/stores.ts';
import { inBackupFolder, removeStaleWork } from '../work-folder.ts';
import { PROMISE } from './announce.ts';
import { INCOMING, loadOrder, ORDER, type Order, replacedFolder, saveOrder } from './order.ts';

/** What a node has of its cluster. Its identity, address, local settings and list of evictions stay. */
const OF_CLUSTER = [
  ...['cluster.key', 'cluster.key.next', 'core.json', 'rotation.json', 'tokens-seen.json'],
  ...['consensus.json', 'last-voters.json', 'etcd', 'snapshots', 'accounts.json'],
  ...['replicas', 'replicas.cluster', 'k3s', 'k3s.json'],
];

/** Before the agent reads its state. Each step may be repeated, and the order is removed last. */
export async function finishRestore(
  { paths, log }: Pick<StartContext, 'paths' | 'log'>,
  workloads: readonly Workload[],
  stopEngines: () => Promise<void>,
): Promise<void> {
  if (files.markOf(inBackupFolder(paths)) === undefined) return;
  const order = await loadOrder(paths);
  if (order === undefined) {
    // The agent must start on a broken disk too, and say what is wrong.
    return Promise.all([removeStaleWork(paths), folders.removeTree(inBackupFolder(paths, INCOMING))]).then(
      () => {},
      (error: unknown) => log.warning('cannot remove the leftovers of a backup', { reason: String(error) }),
    );
  }
  if (order.step === 'announce') return;
  const replaced = replacedFolder(paths, order);
  if (order.step === 'clear') {
    await stopEngines();
    const ofRoles = workloads.flatMap((it) =>
      it.placement === 'holder' && it.state ? [it.state.folder] : [],
    );
    await moveAll([...OF_CLUSTER, ...ofRoles], paths.state, replaced);
    await folders.removeTree(notesFolder(paths));
    await saveOrder(paths, { ...order, step: 'fill' });
  }
  await moveAll(OF_CLUSTER, inBackupFolder(paths, INCOMING), paths.state);
  await takeKeys(paths, order, await loadKey(replaced));
  const hasData = (await files.look(path.join(paths.state, 'etcd'))) !== undefined;
  await saveDurable(paths.state, { genesis: order.genesis, confirmed: true, started: hasData });
  if (!order.keepsOld) await folders.removeTree(replaced);
  // A rename is durable, unlike a removal: a repeated order would undo a later change of the key.
  await folders.moveDurable(inBackupFolder(paths, ORDER), inBackupFolder(paths, PROMISE));
  for (const name of [PROMISE, INCOMING]) await folders.removeTree(inBackupFolder(paths, name));
  log.warning('switched to a cluster that was restored from a backup', { cluster: order.genesis.uuid });
}

async function moveAll(names: readonly string[], from: string, to: string): Promise<void> {
  for (const name of names) {
    if ((await files.look(path.join(from, name))) === undefined) continue;
    await files.needFolder(path.dirname(path.join(to, name)), 0o700);
    await folders.moveDurable(path.join(from, name), path.join(to, name));
  }
}

/** The key of before counts as replaced, so that a seed with it is ignored. */
async function takeKeys({ state }: Paths, { keys }: Order, before: Buffer | undefined): Promise<void> {
  const key = Buffer.from(keys.cluster, 'base64');
  const known = await loadRetiredKeys(state);
  const retired = before === undefined ? known : retire(known, before, clock.wallClock());
  await saveRetiredKeys(
    state,
    retired.filter((it) => it.fingerprint !== fingerprint(key)),
  );
  if (keys.core !== undefined) await saveSecrets(state, { [fingerprint(key)]: keys.core });
  if (keys.rotation !== undefined) await reachRotation(state, keys.rotation);
  await adoptNextKey(state, { key });
}
