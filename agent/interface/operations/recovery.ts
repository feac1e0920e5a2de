import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { AgentError, isExpected } from '../../base/errors.ts';
import { count } from '../../base/plural.ts';
import type { AfterRecovery } from '../../cluster/consensus/recover.ts';
import { snapshotFile } from '../../cluster/consensus/snapshots.ts';
import { describeSurvey, refuseBesideCoreNodes, refuseWhereItLives } from '../../cluster/consensus/survey.ts';
import { type Done, doneSchema } from '../../cluster/engine/done.ts';
import type { Consensus } from '../../cluster/engine/resources.ts';
import { isPassing, outlast } from '../../cluster/etcd/retry.ts';
import { findNode } from '../../cluster/registry/find-node.ts';
import {
  type ClusterKey,
  caKeysOf,
  coreKeysOf,
  isRelayed,
  keyInForce,
  rootOf,
} from '../../node/identity/key-uses.ts';
import { fingerprint } from '../../node/identity/keys.ts';
import { defineOperation, emptyRequest, LONG_MS, nodeReference } from '../../runtime/contract/operation.ts';
import { afterRecovery } from './after-recovery.ts';
import type { CoreContext } from './context.ts';

/** A file on this node; the newest snapshot when absent. */
export const snapshotPath = z.string().min(1).max(4096).optional();
export const snapshotList = z.object({ snapshots: z.array(snapshotFile).readonly() });

export const listSnapshots = defineOperation({
  method: 'GET',
  path: '/v1/snapshots',
  summary: 'list the etcd snapshots on this node, oldest first',
  response: snapshotList,
  isLocal: true,
  handle: async ({ consensus }: CoreContext) => ({ snapshots: await consensus.listSnapshots() }),
});

export const takeSnapshot = defineOperation({
  method: 'POST',
  path: '/v1/snapshots',
  summary: "save an etcd snapshot to this node's snapshot folder",
  request: emptyRequest,
  response: snapshotFile,
  needs: ['quorum'],
  timeoutMs: LONG_MS,
  handle: ({ consensus, quorumMs }: CoreContext) =>
    outlast(
      consensus.takeSnapshot,
      quorumMs(),
      (error) => isPassing(error) || isExpected(error, 'snapshot.no-voter'),
    ),
});

export const surveyNodes = defineOperation({
  method: 'GET',
  path: '/v1/recover',
  summary: 'show which nodes respond and when the others were last seen, before a recovery',
  response: z.object({ lines: z.array(z.string()).readonly() }),
  timeoutMs: LONG_MS,
  handle: async ({ consensus }: CoreContext) => ({ lines: describeSurvey(await consensus.survey()) }),
});

const recoverRequest = z.union([
  z.strictObject({ mode: z.enum(['from-snapshot', 'force-new-cluster']), snapshot: snapshotPath }),
  /** `node` has recovered our cluster. */
  z.strictObject({ mode: z.literal('follow'), node: nodeReference }),
  /** Start etcd with the data on this disk, although other nodes know a newer past of this one. */
  z.strictObject({ mode: z.literal('trust-disk') }),
]);
export type RecoverRequest = z.infer<typeof recoverRequest>;

export const recoverCluster = defineOperation({
  method: 'POST',
  path: '/v1/recover',
  summary: 'rebuild the cluster from this node after a loss of quorum, or follow a rebuilt one',
  request: recoverRequest,
  response: doneSchema,
  timeoutMs: LONG_MS,
  async handle(context: CoreContext, request) {
    // Following gives up this node's cluster even if it has a quorum: the operator decides between two.
    if (request.mode === 'follow') return follow(context, request.node);
    const { consensus, get } = context;
    refuseWithQuorum(get('consensus'));
    const survey = await consensus.survey();
    refuseWhereItLives(survey);
    if (request.mode === 'trust-disk') {
      await consensus.trustDisk();
      return { done: 'etcd starts with the data on this disk', note: describeSurvey(survey).join('\n') };
    }
    refuseBesideCoreNodes(survey);
    const standIn = standInFor(context.keys.now());
    const after = repairs(context, request.mode === 'from-snapshot' || standIn !== undefined, standIn);
    const caKeys = standIn && caKeysOf(standIn);
    const { done, notes } = await (request.mode === 'from-snapshot'
      ? consensus.recoverFromSnapshot(request.snapshot, after, caKeys)
      : consensus.forceNewCluster(after, caKeys));
    return { done, note: [...describeSurvey(survey), ...notes].join('\n') };
  },
});

export const RECOVERY_OPERATIONS = [listSnapshots, takeSnapshot, surveyNodes, recoverCluster];

async function follow({ get, consensus }: CoreContext, node: string): Promise<Done> {
  // From the cards: gossip and registry may be empty, since the key was changed.
  const cards = (get('cards') ?? []).map(({ card }) => card);
  const { id, name } = findNode(cards, node);
  await consensus.follow(id);
  return {
    done: `this node follows the cluster that was recovered on ${name} (${id})`,
    note: 'Its own data is set aside, not deleted. Run node-agent status to see when it has joined.',
  };
}

/** With all core nodes their secret is lost: a random one serves etcd here until the key is replaced. */
function standInFor(held: ClusterKey | undefined): ClusterKey | undefined {
  // The recovery of a rotation goes on with the key in force.
  if (held === undefined || (!isRelayed(held) && rootOf(held, keyInForce(held)) !== undefined))
    return undefined;
  const secrets = coreKeysOf(held).map((key) => [fingerprint(key), randomBytes(32).toString('base64')]);
  return { ...held, secrets: { ...Object.fromEntries(secrets), ...held.secrets } };
}

function repairs(
  { get, paths, keys, now }: CoreContext,
  rotate: boolean,
  standIn?: ClusterKey,
): AfterRecovery {
  const facts = get('facts');
  return async (etcd) => {
    if (!facts?.identity || facts.identity instanceof AgentError) throw new Error('no identity');
    const about = {
      state: paths.state,
      identity: facts.identity,
      keys,
      cards: get('cards') ?? [],
      meshRange: facts.settings.settings?.mesh.range ?? '',
      now: now(),
      random: randomBytes,
    };
    const said = await afterRecovery(etcd, about, rotate);
    if (standIn?.secrets !== undefined) await keys.holdSecrets(standIn.secrets);
    return said;
  };
}

/** A recovery creates a second cluster: beside a working one it would only split it. */
function refuseWithQuorum(consensus: Consensus | undefined): void {
  if (!consensus?.quorum) return;
  throw new AgentError({
    code: 'recover.quorum',
    exit: 'notDone',
    message: 'refusing to recover: the cluster has a quorum',
    evidence: `a majority of its ${count(consensus.voters.length, 'voter')} responds`,
    fix: 'check node-agent status; if only one node is broken, run node-agent reset --yes on it',
  });
}
