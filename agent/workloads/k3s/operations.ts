import { AgentError } from '../../base/errors.ts';
import type { Paths } from '../../base/paths.ts';
import { listSnapshots, type SnapshotFile } from '../../cluster/consensus/snapshots.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { Keep, NodeContext } from '../../runtime/contract/workload.ts';
import { userAccess } from './access.ts';
import { type KubeSnapshots, kubeFolder } from './snapshots/keeper.ts';
import { type RestoreWish, restore } from './snapshots/restore.ts';

/** What an operator can have done to Kubernetes, on this node. */
export interface K3sOrders {
  /** Of its database, in the folder of this node's snapshots. */
  saveKubernetes(): Promise<SnapshotFile>;
  /** Those of this node, oldest first. */
  kubernetesSnapshots(): Promise<readonly SnapshotFile[]>;
  restoreKubernetes(wish: RestoreWish): Promise<Done>;
  /** For the account with this name. */
  userKubeconfig(name: string): Promise<string>;
}

interface OrderDeps {
  readonly paths: Paths;
  readonly get: View['get'];
  readonly keep: Keep;
  readonly ask: NodeContext['ask'];
  readonly snapshots: KubeSnapshots;
}

export function createK3sOrders(deps: OrderDeps): K3sOrders {
  return {
    async saveKubernetes() {
      if (deps.snapshots.keeper.state().keeps) return await deps.snapshots.keeper.take();
      throw new AgentError({
        code: 'k3s.no-keeper',
        exit: 'notDone',
        message: 'this node gets no data of Kubernetes, since they hold all of its secrets',
        fix: 'run it on a server: node-agent status shows k3s-server there',
      });
    },
    userKubeconfig: (name) => userAccess({ ask: deps.ask, view: deps }, name),
    kubernetesSnapshots: () => listSnapshots(kubeFolder(deps.paths)),
    restoreKubernetes: (wish) => restore(deps, wish),
  };
}
