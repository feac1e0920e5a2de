import { digestsOf } from '../../base/config/layers.ts';
import type { Settings } from '../../base/config/settings.ts';
import { AgentError } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Genesis } from '../../base/records/card.ts';
import { KEYS } from '../../base/records/keys.ts';
import { isForNewer, jsonIn } from '../../base/records/records.ts';
import type { Controller, FoundCondition, Outcome, View } from '../engine/controller.ts';
import { restFor } from '../engine/rest.ts';
import { selfIn } from '../engine/self.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { type Absences, absencesOf, lostForGood } from './absence.ts';
import { type Desired, type Plan, planClaims, transactionsOf } from './claims.ts';
import { createMirror, type Mirror } from './mirror.ts';
import { registryOf } from './reduce.ts';
import type { SharedWatch } from './shared-watch.ts';
import { planSweep } from './sweep.ts';

interface RegistryDeps {
  /** Of the whole cluster, see `createClusterClient`. */
  readonly client: EtcdClient;
  readonly log: Log;
  readonly shared?: Pick<SharedWatch, 'tell'>;
}

/** A failed transaction means that our copy was old: its news come at once, else we look again after this long. */
const AGAIN_MS = 5_000;

/** The same writes again no sooner than this: two machines with one identity must not fight at full speed. */
const WRITES_APART_MS = 5_000;

/**
 * Keeps the copy of etcd's `/clusteros/v1/`, writes this node's card and claims into it, and, beside the Raft
 * leader, removes what evicted and lost nodes left behind. While etcd cannot be reached the last copy stays.
 */
export function createRegistry({ client, log, shared }: RegistryDeps): Controller {
  let mirror: Mirror | undefined;
  /** UUID of the cluster that the mirror follows. */
  let cluster: string | undefined;
  let wasRelayed = false;
  let nudge = () => {};
  let changed: (() => void) | undefined;
  let lastWrite = { mark: '', atMs: Number.NEGATIVE_INFINITY };
  let absences: Absences = new Map();
  const told = new Set<string>();
  let read: { readonly version: number; readonly found: ReturnType<typeof registryOf> } | undefined;

  const complain = (ignored: readonly string[]) => {
    for (const key of ignored) {
      if (told.has(key) || told.size >= 1_000) continue;
      told.add(key);
      const isNewer = isForNewer(jsonIn(mirror?.entries?.get(key)?.value ?? ''));
      const what = isNewer ? 'was written for a newer Cluster-OS' : 'is malformed';
      log.warning(`a value in etcd ${what} and is ignored`, { key });
    }
  };

  /** A watch continues at a revision, which means nothing in another cluster; and a relay omits password hashes. */
  const follow = async ({ uuid, ancestors = [] }: Genesis, isRelayed = false): Promise<void> => {
    if (uuid === cluster && isRelayed === wasRelayed) return;
    await mirror?.close();
    // After a recovery the last copy serves until the next one is there.
    read = read && [uuid, ...ancestors].includes(cluster ?? '') ? { ...read, version: -1 } : undefined;
    [mirror, cluster, wasRelayed] = [undefined, uuid, isRelayed];
  };

  return {
    name: 'registry',
    inputs: ['consensus', 'ownCard', 'mesh', 'facts', 'gossip'],
    outputs: ['registry'],
    urgent: ['consensus', 'ownCard', 'facts'],
    reads: ({ get }) => {
      const { genesis, isRelayed, endpoints, voters, learners, leader, quorum } = get('consensus') ?? {};
      const own = [get('ownCard'), get('mesh')?.address, get('facts'), get('gossip')];
      return [...own, genesis, isRelayed, endpoints, voters, learners, leader, quorum];
    },
    subscribe(call) {
      changed = call;
    },
    async reconcile(view: View): Promise<Outcome> {
      nudge = view.nudge;
      const consensus = view.get('consensus');
      if (consensus?.genesis !== undefined) await follow(consensus.genesis, consensus.isRelayed);
      const last = read && { outputs: { registry: read.found.registry } };
      if (consensus === undefined || consensus.endpoints.length === 0) return last ?? {};
      mirror ??= createMirror(client, log, (isUrgent) => (isUrgent ? nudge : (changed ?? nudge))(), shared);
      if (mirror.entries === undefined) return { ...last, againMs: AGAIN_MS };
      if (read?.version !== mirror.version) {
        read = { version: mirror.version, found: registryOf(mirror.entries.values(), read?.found.registry) };
        complain(read.found.ignored);
      }
      const { registry } = read.found;
      const members = view.get('gossip')?.members ?? [];
      const nowMs = clock.monotonicMs();
      const desired = desiredOf(view);
      const leaves = desired !== undefined && mirror.entries.has(KEYS.leaving(desired.id));
      const plan: Plan =
        desired === undefined || leaves
          ? { actions: [], conditions: [] }
          : planClaims(desired, { registry, members }, nowMs, clock.wallClock());
      // All agents count, so that the next leader goes on where this one ends.
      absences = absencesOf(absences, registry, members, desired?.id ?? '', nowMs);
      const lost = lostForGood(absences, [...consensus.voters, ...consensus.learners], nowMs);
      const sweep =
        desired !== undefined && consensus.leader === desired.id
          ? planSweep(registry, members, nowMs, lost)
          : [];
      const transactions = [...transactionsOf(plan.actions), ...sweep];
      const mark = JSON.stringify(transactions);
      const early = mark === lastWrite.mark && nowMs - lastWrite.atMs < WRITES_APART_MS;
      let failure: FoundCondition | undefined;
      if (transactions.length > 0 && consensus.quorum && !early) {
        lastWrite = { mark, atMs: nowMs };
        failure = await write(client, transactions);
      }
      return {
        outputs: { registry },
        conditions: [...plan.conditions, ...(failure ? [failure] : [])],
        againMs: transactions.length > 0 ? AGAIN_MS : 30_000,
        restMs: restFor(registry.nodes.length),
      };
    },
    close: async () => {
      await mirror?.close();
    },
  };
}

async function write(
  client: EtcdClient,
  transactions: readonly Parameters<EtcdClient['txn']>[0][],
): Promise<FoundCondition | undefined> {
  try {
    for (const txn of transactions) await client.txn(txn);
    return undefined;
  } catch (error) {
    if (!(error instanceof AgentError)) throw error;
    return {
      code: 'registry.not-written',
      state: 'waiting',
      summary: `cannot register this node: ${error.message}`,
      evidence: error.evidence,
      endedBy: 'no action needed: the agent retries when etcd answers',
    };
  }
}

const digests = new WeakMap<Settings, ReturnType<typeof digestsOf>>();

/** What the registry should say of us; undefined while a part is missing. */
function desiredOf(view: View): Desired | undefined {
  const self = selfIn(view);
  const signed = view.get('ownCard');
  const address = view.get('mesh')?.address;
  if (!self || !signed || !address) return undefined;
  const card = JSON.parse(Buffer.from(signed.body, 'base64').toString('utf8')) as {
    name: string;
    sequence: number;
  };
  const { identity, settings } = self;
  const { name, sequence } = card;
  return {
    id: identity.id,
    name,
    address,
    signed,
    sequence,
    labels: settings.labels,
    settings: digests.getOrInsertComputed(settings, digestsOf),
  };
}
