import * as path from 'node:path';
import { AgentError } from '../../../base/errors.ts';
import { clock, fileStream, files } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import { latestSnapshot } from '../../../cluster/consensus/snapshots.ts';
import { allCardsOf, ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import type { Done } from '../../../cluster/engine/done.ts';
import { verified } from '../../../cluster/etcd/snapshot.ts';
import type { Keep } from '../../../runtime/contract/workload.ts';
import { keepMembership, placesIn } from '../membership.ts';
import {
  mayServe,
  missingMajority,
  newSeats,
  planSeats,
  SERVER,
  type Seats,
  seatsIn,
  situationIn,
} from '../seats.ts';
import { type KubeSnapshots, kubeFolder } from './keeper.ts';

export interface RestoreRequest {
  /** A file on this node; the newest data of Kubernetes here when absent. */
  readonly snapshot?: string | undefined;
  /** Also while Kubernetes works. */
  readonly force?: boolean | undefined;
}

interface RestoreDeps {
  readonly paths: Paths;
  readonly get: View['get'];
  readonly keep: Keep;
  readonly snapshots: Pick<KubeSnapshots, 'tokens'>;
}

/**
 * Begin the one Kubernetes again on this node, from a snapshot. It gets a new seat, and so does every other server: all of
 * them set their database aside (see `start` in image-layers/k3s/), and the others join once this one answers.
 *
 * @throws AgentError `k3s.`..., `etcd.`..., and of the disk; nothing has changed then
 */
export async function restore(deps: RestoreDeps, { snapshot, force = false }: RestoreRequest): Promise<Done> {
  const { paths, get, keep, snapshots } = deps;
  const found = seatsIn({ get });
  const me = ownCardOf({ get })?.id;
  if (typeof found !== 'object' || me === undefined) throw refused(NONE);
  const { seats, revision } = found;
  const situation = situationIn({ get }, clock.monotonicMs());
  const servers = Object.keys(seats.servers);
  const isLost = missingMajority({ ...situation, servers }).length > 0;
  if (!isLost && !force) throw refused(ALIVE);
  const isServer = servers.includes(me);
  if (!mayServe({ get }) || !(isServer || situation.candidates.includes(me))) throw refused(NO_PLACE);
  const tokens = await snapshots.tokens(seats.cluster);
  if (tokens === undefined) throw refused(NO_COPY);

  // What a server that is left has is newer than any snapshot.
  const database = path.join(placesIn(paths).data, 'server', 'db');
  const keepsOwn = isServer && isLost && snapshot === undefined && (await files.look(database)) !== undefined;
  const from = keepsOwn ? OWN : (snapshot ?? (await latestSnapshot(kubeFolder(paths))));
  if (from === undefined) throw refused(NO_COPY);
  const place = keepsOwn ? OWN : path.join(kubeFolder(paths), 'restored.db');
  if (!keepsOwn) {
    await files.needFolder(kubeFolder(paths), 0o700);
    await fileStream.writeStreamDurable(place, verified(fileStream.piecesOf(from), from));
  }

  const { come } = planSeats({ ...situation, servers: [me] });
  const next: Seats = { ...seats, begun: true, servers: newSeats([me, ...come]) };
  if (!(await keep(SERVER, next, revision))) throw refused(CHANGED);
  // Only now: with the seats of before this node would ask the others for another membership.
  await keepMembership(paths, { ...tokens, seat: next.servers[me], snapshot: place });
  const names = new Map(allCardsOf({ get }).map(({ id, name }) => [id, name]));
  return {
    done: `restoring Kubernetes on this node from ${keepsOwn ? 'its own data' : path.basename(from)}`,
    note: [
      ...(come.length === 0
        ? []
        : [`Servers that will rejoin: ${come.map((id) => names.get(id)).join(', ')}.`]),
      'Each server keeps its previous data in /var/lib/rancher/k3s.old. To see progress, run node-agent status',
    ].join('\n'),
  };
}

/** See `start` in image-layers/k3s/. */
const OWN = 'own';

type Refusal = readonly [code: string, message: string, fix: string];

const NONE: Refusal = [
  'k3s.none',
  'nothing to restore: this node knows of no Kubernetes cluster',
  'run node-agent status to see what this node is waiting for',
];
const ALIVE: Refusal = [
  'k3s.quorum',
  'refusing to restore: Kubernetes still has quorum',
  'check node-agent status; to roll back and discard later changes, run node-agent k3s snapshot restore FILE --force',
];
const NO_PLACE: Refusal = [
  'k3s.no-place',
  'this node is not eligible as a Kubernetes server',
  'run it on a voter that has k3s in its image, or on a node with the labels of workloads.k3s-server.where',
];
const NO_COPY: Refusal = [
  'k3s.no-copy',
  'this node has no Kubernetes snapshot, or no token for it',
  'run this on a former server or a voter; check there with node-agent k3s snapshot list',
];
const CHANGED: Refusal = [
  'k3s.changed',
  'nothing was restored: the Kubernetes servers changed at the same time',
  'run the command again',
];

function refused([code, message, fix]: Refusal): AgentError {
  return new AgentError({ code, exit: 'notDone', message, fix });
}
