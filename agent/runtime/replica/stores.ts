import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { appendLog, files, folders } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import type { Genesis } from '../../base/records/card.ts';
import { createTurns } from '../../cluster/engine/serial-queue.ts';
import { openStore, type Store } from './store.ts';

type Cluster = Pick<Genesis, 'uuid' | 'ancestors'>;

export interface Stores {
  /** @throws AgentError `file.`, `disk.full` */
  storeOf(role: string): Promise<Store>;
  /** Remove this node's copy of a role's state. */
  erase(role: string): Promise<void>;
  /** None opens afterwards. The agent may start again in this process, and Node exits when it collects an open file. */
  close(): Promise<void>;
}

/** Where the copies of the states lie, each in a folder with the name of its role. */
export function storesFolder({ state }: Pick<Paths, 'state'>): string {
  return path.join(state, 'replicas');
}

/** Where this node notes which roles it has held: see `Folder.lastHeld`. */
export function notesFolder({ run }: Pick<Paths, 'run'>): string {
  return path.join(run, 'states');
}

/**
 * The stores of all roles on this node. They belong to one cluster and to those recovered from it: the epochs of two
 * clusters have no order. In any other cluster they begin empty, and the former ones stay in `replicas.old`.
 */
export function createStores(
  paths: Pick<Paths, 'state' | 'run'>,
  clusterNow: () => Cluster | undefined,
): Stores {
  const folder = storesFolder(paths);
  const ownerFile = `${folder}.cluster`;
  const open = new Map<string, Store>();
  const { exclusive } = createTurns();
  let isClosed = false;

  const closeAll = async (): Promise<void> => {
    for (const store of open.values()) await store.close();
    open.clear();
  };

  const setAside = async (): Promise<void> => {
    await closeAll();
    await folders.removeTree(notesFolder(paths));
    if ((await files.look(folder)) === undefined) return;
    await folders.removeTree(`${folder}.old`);
    await folders.moveDurable(folder, `${folder}.old`);
  };

  const claim = async ({ uuid, ancestors = [] }: Cluster): Promise<void> => {
    const owner = (await files.readLimited(ownerFile, 100))?.bytes.toString('utf8');
    if (owner === uuid) return;
    if (owner !== undefined && !ancestors.includes(owner)) await setAside();
    await files.writeDurable(ownerFile, uuid, 0o600);
  };

  const storeOf = (role: string) =>
    exclusive(async () => {
      if (isClosed)
        throw new AgentError({
          code: 'file.unreadable',
          exit: 'notRunning',
          message: 'the agent is stopping',
        });
      const cluster = clusterNow();
      if (cluster !== undefined) await claim(cluster);
      const store = open.get(role) ?? (await openStore(appendLog.openDisk(path.join(folder, role))));
      open.set(role, store);
      return store;
    });

  const erase = (role: string) =>
    exclusive(async () => {
      await open.get(role)?.close();
      open.delete(role);
      await files.remove(path.join(notesFolder(paths), role));
      await folders.removeTree(path.join(folder, role));
    });

  const close = (): Promise<void> => {
    isClosed = true;
    return exclusive(closeAll);
  };

  return { storeOf, erase, close };
}
