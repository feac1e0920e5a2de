import type { LabelChanges } from '../../base/config/labels.ts';
import type { AccountWish } from '../../cluster/accounts/requests.ts';
import type { AccountsView } from '../../cluster/accounts/view.ts';
import type { CreatedToken, EvictWish, TokenView, TokenWish } from '../../cluster/admission/requests.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { HomeOrders } from '../../workloads/home/operations.ts';
import type { ImageOrders } from '../../workloads/k3s/images/operations.ts';
import type { K3sOrders } from '../../workloads/k3s/operations.ts';
import type { SlurmOrders } from '../../workloads/slurm/requests/client.ts';

/** Commands of an operator for the node or its cluster; each returns a sentence, or throws an AgentError. */
export interface Operations extends SlurmOrders, ImageOrders, K3sOrders, HomeOrders {
  /** Ask a machine, `host`, `host:port` or `[IPv6]:port`, besides those of the settings; kept over restarts. */
  join(address: string): Promise<Done>;
  /** Ask it no more. */
  forgetJoin(address: string): Promise<Done>;
  leave(): Promise<Done>;
  /** Take no new jobs and pods for a while, before a shutdown. To be repeated until nothing runs. */
  drain(): Promise<Draining>;
  createToken(wish: TokenWish): Promise<CreatedToken>;
  listTokens(): Promise<readonly TokenView[]>;
  revokeToken(id: string): Promise<Done>;
  /** @param node id */
  evict(node: string, wish?: EvictWish): Promise<Done>;
  readmit(node: string): Promise<Done>;
  /** @param node id */
  label(node: string, wish: LabelWish): Promise<Done>;
  listAccounts(): Promise<AccountsView>;
  changeAccounts(wish: AccountWish): Promise<Done>;
  moveRole(role: string, node: MoveTarget): Promise<Done>;
  /** Its next holder may begin with an older state than was committed last. */
  restoreOlder(role: string): Promise<Done>;
  rotateKey(): Promise<Done>;
  reset(): Promise<Done>;
  recover(wish: RecoverWish): Promise<Done>;
  /** Who answers and who was last seen when, before a recovery; a line each. */
  survey(): Promise<{ readonly lines: readonly string[] }>;
  /** Of the cluster's data, in the folder of this node's snapshots. */
  takeSnapshot(): Promise<SnapshotView>;
  /** Those of this node, oldest first. */
  listSnapshots(): Promise<readonly SnapshotView[]>;
}

export interface Draining {
  /** What still runs on this node: `job 17`, `pod lab/web-1`. */
  readonly running: readonly string[];
  /** The setting `shutdown.wait`. */
  readonly waitSeconds: number;
}

export interface SnapshotView {
  /** On this node. */
  readonly file: string;
  /** ISO 8601. */
  readonly takenAt: string;
  readonly bytes: number;
}

export interface LabelWish {
  /** For the answer. */
  readonly name: string;
  readonly changes: LabelChanges;
  /** First forget what was changed before. */
  readonly reset?: boolean | undefined;
}

export interface MoveTarget {
  readonly id: string;
  readonly name: string;
  /** As gossip sees it. */
  readonly status: string;
}

export type RecoverWish =
  | {
      readonly mode: 'from-snapshot' | 'force-new-cluster';
      /** A file on this node; the newest snapshot when absent. */
      readonly snapshot?: string | undefined;
    }
  /** `node`: id, beginning of the id, or name of the one that recovered our cluster. */
  | { readonly mode: 'follow'; readonly node: string }
  /** Start etcd with the data on this disk, although other nodes know a newer past of this one. */
  | { readonly mode: 'trust-disk' };
