import { randomBytes } from 'node:crypto';
import { quorumMsOf, type Step } from '../../base/config/steps.ts';
import { AgentError, isExpected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { AccountDeps } from '../../cluster/accounts/changes.ts';
import { hasSharedHomes } from '../../cluster/accounts/homes.ts';
import { loginPageOf } from '../../cluster/accounts/login-link.ts';
import type { KeyHolder } from '../../cluster/cluster-key/held-keys.ts';
import type { ConsensusPart } from '../../cluster/consensus/consensus.ts';
import type { AfterRecovery } from '../../cluster/consensus/recover.ts';
import { describeSurvey, refuseWhereItLives } from '../../cluster/consensus/survey.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { Resources } from '../../cluster/engine/resources.ts';
import type { Store } from '../../cluster/engine/store.ts';
import { isPassing, outlast } from '../../cluster/etcd/retry.ts';
import type { PatientClient } from '../../cluster/etcd/retrying-client.ts';
import { findNode } from '../../cluster/registry/find-node.ts';
import { createKeep } from '../../cluster/registry/keep.ts';
import { createHomeOrders } from '../../workloads/home/operations.ts';
import type { K3sOrders } from '../../workloads/k3s/operations.ts';
import type { SlurmDesk } from '../../workloads/slurm/requests/client.ts';
import { afterRecovery } from './after-recovery.ts';
import { createOperations } from './create.ts';
import type { Departure } from './departure.ts';
import type { Operations, RecoverWish } from './operations.ts';

interface OrderDeps {
  readonly store: Store<Resources>;
  readonly etcd: PatientClient;
  readonly pace: () => Step;
  readonly paths: Paths;
  readonly log: Log;
  readonly consensus: ConsensusPart;
  readonly keys: KeyHolder;
  readonly departure: Departure;
  /** @returns what still runs on this node */
  readonly drain: () => Promise<readonly string[]>;
  readonly slurm: SlurmDesk;
  readonly logout: AccountDeps['logout'];
  readonly k3s: K3sOrders;
  readonly forceLeave: (id: string) => Promise<void>;
  /** The complete list of join addresses of the operator, after each change. */
  readonly joinsChanged: (addresses: readonly string[]) => void;
  /** Restart the agent within the same process. */
  readonly again: () => void;
}

const LEAVE_MS = 30_000;

/** Implements the commands of the API on top of the running parts. */
export function createOrders(deps: OrderDeps): Operations {
  const { store, departure } = deps;
  const quorumMs = () => quorumMsOf(deps.pace());
  const mayPass = (error: unknown) => isPassing(error) || isExpected(error, 'snapshot.no-voter');
  const takeSnapshot = () => outlast(deps.consensus.takeSnapshot, quorumMs(), mayPass);
  return createOperations({
    etcd: deps.etcd,
    paths: deps.paths,
    self: () => idOf(store),
    clusterKey: () => store.get('clusterKey')?.current,
    consensus: () => store.get('consensus'),
    quorumMs,
    registry: () => store.get('registry'),
    reachedRotation: () => store.get('clusterKey')?.reached?.number,
    meshRange: () => store.get('facts')?.settings.settings?.mesh.range ?? '',
    now: clock.wallClock,
    random: randomBytes,
    joinsChanged: deps.joinsChanged,
    comeBack: () => {
      if (departure.reason() !== undefined) void comeBack(deps);
    },
    forceLeave: deps.forceLeave,
    leave: departure.leave,
    drain: async () => ({
      running: await deps.drain(),
      waitSeconds: store.get('facts')?.settings.settings?.shutdown.wait ?? 0,
    }),
    slurm: deps.slurm,
    accounts: {
      systemAccounts: deps.paths.systemAccounts,
      isShared: () => hasSharedHomes(store.get('facts')?.settings.settings),
      loginPage: () => loginPageOf(store.get('facts')?.settings.settings),
      logout: deps.logout,
      changeJobsOf: deps.slurm.changeJobsOf,
    },
    k3s: deps.k3s,
    home: createHomeOrders({
      registry: () => store.get('registry'),
      homeServer: () => store.get('facts')?.settings.settings?.workloads.home.server ?? '',
      keep: createKeep(deps.etcd),
    }),
    retireNode: deps.slurm.retireNode,
    recover: (wish) => recover(deps, wish),
    survey: async () => ({ lines: describeSurvey(await deps.consensus.survey()) }),
    snapshots: { takeSnapshot, listSnapshots: deps.consensus.listSnapshots },
    resetRequested: () => void leaveThenBegin(deps),
  });
}

async function recover({ store, consensus, keys, paths }: OrderDeps, wish: RecoverWish): Promise<Done> {
  if (wish.mode === 'follow') {
    // From the cards: gossip and registry may be empty, since the key was changed.
    const { id, name } = findNode(
      (store.get('cards') ?? []).map(({ card }) => card),
      wish.node,
    );
    await consensus.follow(id);
    return {
      done: `this node follows the cluster that was recovered on ${name} (${id})`,
      note: 'Its own data is put aside, not deleted. node-agent status shows when it is a member.',
    };
  }
  const survey = await consensus.survey();
  refuseWhereItLives(survey);
  if (wish.mode === 'trust-disk') {
    await consensus.trustDisk();
    return { done: 'etcd starts with the data on this disk', note: describeSurvey(survey).join('\n') };
  }
  const facts = store.get('facts');
  const after =
    (rotate: boolean): AfterRecovery =>
    (etcd) => {
      if (!facts?.identity || facts.identity instanceof AgentError) throw new Error('no identity');
      const about = {
        state: paths.state,
        identity: facts.identity,
        keys,
        cards: store.get('cards') ?? [],
        meshRange: facts.settings.settings?.mesh.range ?? '',
        now: clock.wallClock(),
        random: randomBytes,
      };
      return afterRecovery(etcd, about, rotate);
    };
  const { done, notes } = await (wish.mode === 'from-snapshot'
    ? consensus.recoverFromSnapshot(wish.snapshot, after(true))
    : consensus.forceNewCluster(after(false)));
  return { done, note: [...describeSurvey(survey), ...notes].join('\n') };
}

/** Before a reset, the node leaves its cluster if the cluster can be reached. */
async function leaveThenBegin({ departure, log, again }: OrderDeps): Promise<void> {
  try {
    await Promise.race([departure.leave(), clock.pause(LEAVE_MS)]);
  } catch (error) {
    log.warning('resetting the node although it could not leave the cluster', { reason: String(error) });
  }
  again();
}

async function comeBack({ consensus, departure, log, again }: OrderDeps): Promise<void> {
  try {
    await consensus.rejoin();
    await departure.comeBack();
    again();
  } catch (error) {
    log.error('the node could not come back', { reason: String(error) });
  }
}

function idOf(store: Store<Resources>): string | undefined {
  const identity = store.get('facts')?.identity;
  return identity === undefined || identity instanceof AgentError ? undefined : identity.id;
}
