import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { lastResult } from '../../base/last-result.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { PeerChannel } from '../../cluster/discovery/channel/channel.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { hasRoom, needRoom } from '../contract/disk-space.ts';
import { mayHoldSecrets } from '../contract/placement.ts';
import type { Role, RoleContext, StateFolder } from '../contract/workload.ts';
import { type Time, textOf, withDeadline } from '../roles/deadline.ts';
import type { StateKeeper, StateKeepers } from '../roles/state-keeper.ts';
import { chooseCopies } from './copies.ts';
import { createFolderSource } from './folder-source.ts';
import { type Holder, startHolder } from './holder.ts';
import { factsSchema } from './pack.ts';
import { connectTo, eligibleFor, recoveriesIn, serveCopies } from './peers.ts';
import { epochFrom } from './position.ts';
import { replicaConditions, replicaState } from './report.ts';
import { type Begin, restore } from './restore.ts';
import { type RoleFolder, roleFolder } from './role-folder.ts';
import type { Store } from './store.ts';
import { createStores, notesFolder, type Stores } from './stores.ts';

interface ReplicasDeps {
  readonly paths: Paths;
  readonly channel: Pick<PeerChannel, 'handle' | 'open'>;
  readonly client: Pick<EtcdClient, 'txn' | 'range'>;
  readonly get: View['get'];
  readonly log: Log;
}

/** Not that of the machine since its start, which goes in steps of 10 ms. */
const TIME: Time = { nowMs: clock.monotonicMs, pause: clock.pause };
/** All that decides which nodes may have a copy. A busy holder asks many times a second. */
const ELIGIBLE_READS = ['registry', 'facts', 'gossip', 'core', 'clusterKey'] as const;
const FACTS_MS = 1_000;

/** The states of roles on this node: of those that it holds, and copies of others. */
export function createReplicas(deps: ReplicasDeps): StateKeepers & Pick<Stores, 'erase' | 'close'> {
  const { paths, channel, client, get } = deps;
  const { storeOf, erase, close } = createStores(paths, () => get('consensus')?.genesis);
  serveCopies({ channel, get, client, storeOf });
  const keepers = new Map<string, StateKeeper>();
  return {
    erase,
    close,
    keeperOf(role) {
      if (role.state === undefined) return undefined;
      const keeper = keepers.get(role.name) ?? createKeeper(deps, role, role.state, storeOf);
      keepers.set(role.name, keeper);
      return keeper;
    },
  };
}

function createKeeper(
  { paths, channel, client, get, log }: ReplicasDeps,
  role: Role,
  state: StateFolder,
  storeOf: (role: string) => Promise<Store>,
): StateKeeper {
  const place = path.join(paths.state, state.folder);
  const folder = roleFolder({ folder: place, noteFile: path.join(notesFolder(paths), role.name) });
  let begun: { readonly begin: Begin; readonly store: Store; readonly epoch: string } | undefined;
  let holder: Holder | undefined;
  const ownId = () => {
    const identity = get('facts')?.identity;
    if (identity === undefined || identity instanceof AgentError) throw new Error('a holder has an identity');
    return identity.id;
  };
  const nameOf = (id: string) =>
    get('cards')?.find(({ card }) => card.id === id)?.card.name ?? id.slice(0, 8);
  const connect = (epoch: string) => (id: string) => connectTo(channel, get, id, role.name, epoch);
  // Workers get no copy, but one that they have from before is fetched.
  const others = () => eligibleFor(get, role, ownId());
  const eligibleIn = lastResult((..._read: readonly unknown[]) =>
    others().filter((id) => mayHoldSecrets({ get }, id)),
  );
  const eligible = () => eligibleIn(...ELIGIBLE_READS.map((name) => get(name)));

  let facts: Readonly<Record<string, string>> = {};
  /** A role that does not answer does not block its state: the previous facts are used. */
  const factsOf = async (context: RoleContext) => {
    try {
      const told = state.facts?.(context) ?? Promise.resolve({});
      facts = factsSchema.parse(await withDeadline(told, FACTS_MS, TIME));
    } catch (error) {
      log.warning('a role did not report the facts of its state', { role: role.name, reason: textOf(error) });
    }
    return facts;
  };

  return {
    expect: () => draftNewest({ paths, log, folder, storeOf }, role.name),
    async restore(fence, signal, isInUse) {
      await needRoom(paths.state);
      const epoch = epochFrom(fence, recoveriesIn(get));
      const store = await storeOf(role.name);
      const begin = await restore({
        ...{ role: role.name, me: ownId(), epoch, client, store, nameOf, log, signal, isInUse },
        folder,
        connect: connect(epoch),
        others,
      });
      begun = { begin, store, epoch };
      return begin.restored;
    },
    begin(context) {
      if (begun === undefined) throw new Error('nothing was restored');
      const { begin, store, epoch } = begun;
      holder = startHolder({
        ...{ role: role.name, me: ownId(), epoch, store, begin, client, time: TIME },
        source: createFolderSource({
          ...{ folder: place, ignored: state.ignored },
          ...{ nowMs: TIME.nowMs, wallMs: () => clock.wallClock().getTime() },
        }),
        connect: connect(epoch),
        choose: (current, troubled) =>
          chooseCopies({
            ...{ role: role.name, eligible: eligible(), current, troubled },
            voters: get('consensus')?.voters ?? [],
          }),
        facts: () => factsOf(context()),
        isoNow: () => clock.wallClock().toISOString(),
      });
    },
    health: () => hasRoom(paths.state),
    async finish(clean, deadlineMs) {
      const ending = holder;
      if (ending === undefined) return;
      // On a full disk programs end in order too, with less saved than they had.
      const isWhole = clean && (await hasRoom(paths.state)) === true;
      const isKept = await ending.finish(isWhole, deadlineMs);
      if (!isKept) log.warning("a role's last changes were not saved", { role: role.name });
      if (holder === ending) holder = undefined;
    },
    handOver: async (deadlineMs) => (await holder?.handOver(deadlineMs)) ?? false,
    end() {
      void holder?.end();
      [holder, begun] = [undefined, undefined];
    },
    state: () => holder && replicaState(holder.state(), ownId(), begun?.begin.restored.reason),
    conditions: () => (holder ? replicaConditions(role.name, holder.state(), eligible(), nameOf) : []),
  };
}

async function draftNewest(
  deps: Pick<ReplicasDeps, 'paths' | 'log'> & Pick<Stores, 'storeOf'> & { readonly folder: RoleFolder },
  role: string,
): Promise<void> {
  try {
    await needRoom(deps.paths.state);
    const store = await deps.storeOf(role);
    const [newest] = store.generations();
    if (newest === undefined) return;
    const tree = await store.tree(newest.at);
    await deps.folder.draft(tree, store.chunks(newest.at, tree));
    deps.log.info("a role's holder is late: prepared its state", { role, generation: newest.generation });
  } catch (error) {
    deps.log.info("a role's state was not prepared", { role, reason: textOf(error) });
  }
}
