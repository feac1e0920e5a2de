import type { Log } from '../../base/log.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import type { Link } from './sender.ts';
import type { Store } from './store.ts';
import type { Tree } from './tree.ts';

/** The folder of a role, where its units find it. */
export interface Folder {
  /** Epoch of the last holder on this node, if the machine has run ever since; see {@link restore}. */
  lastHeld(): Promise<string | undefined>;
  hold(epoch: string): Promise<void>;
  /** Put a state in the place of what is there, which stays beside it: whole, or not at all. */
  replace(
    tree: Tree,
    chunks: AsyncIterable<readonly [digest: string, bytes: Buffer]>,
    signal: AbortSignal,
  ): Promise<void>;
}

export interface RestoreDeps {
  readonly role: string;
  readonly me: string;
  /** Of the role, which is ours by now; see `epochFrom`. */
  readonly epoch: string;
  readonly client: Pick<EtcdClient, 'txn' | 'range'>;
  readonly store: Store;
  readonly folder: Folder;
  readonly connect: (id: string) => Promise<Link>;
  /** Ids of living nodes that may have a copy besides those that the record names. */
  readonly others: () => readonly string[];
  readonly nameOf: (id: string) => string;
  readonly log: Pick<Log, 'info' | 'warning'>;
  readonly signal: AbortSignal;
  /** Programs work in the folder. */
  readonly isInUse?: boolean | undefined;
}
