import * as path from 'node:path';
import { clock, files } from '../../../base/host.ts';
import type { Log } from '../../../base/log.ts';
import { readRecord } from '../../../base/own-record.ts';
import type { Paths } from '../../../base/paths.ts';
import { createSnapshotKeeper, type SnapshotKeeper } from '../../../cluster/consensus/snapshot-keeper.ts';
import type { PeerChannel } from '../../../cluster/discovery/channel/channel.ts';
import { allCardsOf, ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { Controller, FoundCondition, View } from '../../../cluster/engine/controller.ts';
import { placesIn, readMembership } from '../membership.ts';
import { mayServe, missingMajority, seatsIn, situationIn } from '../seats.ts';
import { fetchSnapshot, sendSnapshots, type Tokens, tokensSchema } from './copies.ts';
import { readDatabase } from './database.ts';
import { keepersAmong } from './keepers.ts';

interface KeeperDeps {
  readonly paths: Paths;
  readonly channel: Pick<PeerChannel, 'handle' | 'open'>;
  readonly get: View['get'];
  readonly log: Log;
}

/** Snapshots of Kubernetes' database on this node: each hour, on its servers and on others while those are few. */
export interface KubeSnapshots {
  readonly controller: Controller;
  readonly keeper: SnapshotKeeper;
  /** Of the servers: as this node is one, or has copies. Undefined when it knows none of that Kubernetes. */
  tokens(cluster: string): Promise<Tokens | undefined>;
}

const INPUTS = ['cards', 'consensus', 'facts', 'gossip', 'ownCard', 'registry', 'workloads'] as const;
const [LOOK_MS, REST_MS] = [10_000, 1_000];
const LIMIT = 4 * 1024;
const TOKENS = 'tokens.json';

/** Not among the snapshots of the cluster. */
export function kubeFolder({ state }: Pick<Paths, 'state'>): string {
  return path.join(state, 'k3s');
}

/** See {@link KubeSnapshots.tokens}. */
export async function heldTokens(paths: Paths, cluster: string): Promise<Tokens | undefined> {
  const own = tokensSchema.safeParse(await readMembership(paths)).data;
  const copied = await readRecord(path.join(kubeFolder(paths), TOKENS), LIMIT, tokensSchema);
  return [own, copied].find((known) => known?.cluster === cluster);
}

export function createKubeSnapshots({ paths, channel, get, log }: KeeperDeps): KubeSnapshots {
  const folder = kubeFolder(paths);
  const { data } = placesIn(paths);
  const tokensFile = path.join(folder, TOKENS);
  let isClean = false;

  const tokens = (cluster: string) => heldTokens(paths, cluster);
  const keep = (next: Tokens) => files.writeDurable(tokensFile, `${JSON.stringify(next)}\n`, 0o600);
  const keeper = createSnapshotKeeper(
    {
      snapshot: (server, file, signal) =>
        server === ownCardOf({ get })?.id
          ? readDatabase(data, file, signal)
          : fetchSnapshot(channel, get, { server, file, signal }, keep),
    },
    folder,
    log,
  );
  sendSnapshots(channel, {
    folder,
    async tokensFor(node) {
      const { cluster = '', servers = [] } = begunIn({ get }) ?? {};
      const isServer = servers.includes(ownCardOf({ get })?.id ?? '');
      const may = keepersAmong(servers, get('consensus')).includes(node);
      return isServer && may ? tokens(cluster) : undefined;
    },
    take: (file, signal) => readDatabase(data, file, signal),
  });

  return {
    keeper,
    tokens,
    controller: {
      name: 'k3s-snapshots',
      inputs: INPUTS,
      outputs: [],
      // Most clusters have no Kubernetes.
      reads: (view) => (begunIn(view)?.servers.length ? INPUTS.map((name) => view.get(name)) : []),
      async reconcile(view) {
        const me = ownCardOf(view)?.id;
        const { servers = [] } = begunIn(view) ?? {};
        if (me === undefined || servers.length === 0) return {};
        if (!isClean) await files.removeLeftovers(folder);
        isClean = true;
        const keeps = mayServe(view) && keepersAmong(servers, view.get('consensus')).includes(me);
        if (keeps) await files.needFolder(folder, 0o700);
        await keeper.look(keeps, servers.includes(me) ? [me] : servers, clock.monotonicMs());
        const found = keeps ? conditions(view, servers, keeper.state().failed) : [];
        return { conditions: found, againMs: LOOK_MS, restMs: REST_MS };
      },
      close: async () => keeper.close(),
    },
  };
}

/** There is a Kubernetes, and it has answered before. */
function begunIn(view: Pick<View, 'get'>) {
  const found = seatsIn(view);
  if (typeof found !== 'object' || !found.seats.begun) return undefined;
  return { cluster: found.seats.cluster, servers: Object.keys(found.seats.servers) };
}

function conditions(
  view: Pick<View, 'get'>,
  servers: readonly string[],
  failed: string | undefined,
): FoundCondition[] {
  const missing = missingMajority({ ...situationIn(view, clock.monotonicMs()), servers });
  // Without a quorum of the cluster nothing can be restored, and its own condition says what to do first.
  if (missing.length > 0 && view.get('consensus')?.quorum) {
    const names = new Map(allCardsOf(view).map(({ id, name }) => [id, name]));
    return [
      {
        code: 'k3s.no-quorum',
        state: 'waiting',
        summary: 'Kubernetes has no quorum: most of its servers are unreachable',
        evidence: `missing: ${missing.map((id) => names.get(id) ?? id.slice(0, 8)).join(', ')}`,
        endedBy:
          'bring the servers back. If they are lost permanently, run sudo node-agent k3s snapshot restore on this node',
      },
    ];
  }
  if (failed === undefined) return [];
  return [
    {
      code: 'k3s.snapshot-failed',
      state: 'waiting',
      summary: 'cannot take a Kubernetes snapshot on this node',
      evidence: failed,
      endedBy:
        'wait: the agent retries every minute; if this persists, see journalctl -u clusteros-node-k3s-server',
    },
  ];
}
