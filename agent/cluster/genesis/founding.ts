import * as z from 'zod';
import { expected } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import type { Genesis } from '../../base/records/card.ts';
import { expectSchema, genesisSchema, uuidSchema } from '../../base/records/card.ts';
import type { Identity } from '../../node/identity/identity.ts';
import { crowdOf } from './crowd.ts';
import { type Durable, type FoundingPromise, type Keeper, MOST_DECLINED, promiseSchema } from './durable.ts';
import {
  answerPromise,
  countPromises,
  type GenesisStep,
  type PromiseAnswer,
  type PromiseRequest,
  planGenesis,
} from './genesis.ts';
import { carriersOf, isConfirmed, isSignedGenesis, signGenesis, uuidOf } from './genesis-record.ts';
import type { Observation } from './observation.ts';
import {
  answerAdopt,
  heirsToDecline,
  type OwnCluster,
  planTwoClusters,
  type TwoClustersStep,
} from './two-clusters.ts';
import { withAdopted, withConfirmation, withFounded, withPromise } from './votes.ts';

/** Carries out the decisions of genesis.ts and two-clusters.ts: asks other nodes over the peer channel and answers them. */
export interface Founding {
  /** One pass with at most one step. Called repeatedly. */
  pass(own: Pick<OwnCluster, 'hasData' | 'empty' | 'quorum' | 'quorumLostMs'>): Promise<FoundingView>;
  answer(kind: FoundingKind, asker: string, body: unknown): Promise<unknown>;
}

export type FoundingKind = 'promise' | 'adopt';

export interface FoundingView {
  readonly step: GenesisStep;
  readonly twoClusters: TwoClustersStep;
  /** Monotonic ms since when another cluster is here. */
  readonly conflictSinceMs?: number | undefined;
  /** Nodes that expect another number of machines. */
  readonly differing: readonly { readonly id: string; readonly expects: number | 'none' }[];
}

interface FoundingDeps {
  readonly self: Pick<Identity, 'id' | 'seed'>;
  readonly keeper: Keeper;
  readonly observation: () => Observation;
  /** @throws AgentError `node.silent` whatever keeps the other from answering in time */
  readonly call: (id: string, kind: FoundingKind, body: unknown) => Promise<unknown>;
  /** As crypto.randomUUID makes them. */
  readonly randomUuid: () => string;
  readonly log: Pick<Log, 'info' | 'warning'>;
}

/** A genesis to carry. */
interface Offer {
  readonly genesis: Genesis;
  /** Who must stand by it. */
  readonly ask?: string | undefined;
  readonly why: string;
}

const requestSchema = z.object({ promise: promiseSchema, yielded: z.array(z.string().max(64)).max(1000) });
const adoptSchema = z.object({ uuid: uuidSchema });
const answerSchema = z.object({
  accepted: z.boolean(),
  promise: promiseSchema.optional(),
  genesis: genesisSchema.optional(),
  expects: z.union([expectSchema, z.literal('none')]).optional(),
  crowd: z.int().min(1).max(1_000_000).optional(),
});

export function createFounding(deps: FoundingDeps): Founding {
  const { keeper, observation, call, randomUuid, log } = deps;
  let competing: FoundingPromise | undefined;
  let yielded: readonly string[] = [];
  let leaving = false;
  let holdsData = false;
  let conflictSinceMs: number | undefined;
  let held: { readonly uuid: string | undefined; readonly sinceMs: number } | undefined;

  async function propose(
    promise: FoundingPromise,
    to: readonly string[],
  ): Promise<FoundingView['differing']> {
    const promised = await keeper.change((durable) => withPromise(durable, promise));
    if (promised.promise?.uuid !== promise.uuid) return [];
    const answers = await askAll(call, to, { promise, yielded });
    const count = countPromises(promise, promised.genesis, answers);
    competing = count.competing;
    yielded = count.accepted;
    // We may have learned of more machines during the requests.
    const crowded = crowdOf(keeper.now(), observation()) !== undefined;
    if (count.agreed && !crowded) await found(deps, promise, true);
    return count.differing;
  }

  /** Accept a genesis instead of the one before; the asked node must say that it still carries it. */
  async function take(
    { genesis, ask, why }: Offer,
    before: Genesis | undefined,
    now: Observation,
  ): Promise<void> {
    const recovered = before !== undefined && genesis.ancestors?.includes(before.uuid) === true;
    const settled = recovered || isConfirmed(genesis, carriersOf(genesis, now));
    leaving = before !== undefined;
    try {
      if (ask !== undefined && !(await standsBy(call, ask, genesis))) return;
      const adoption = { genesis, before, settled, held: ask !== undefined };
      await keeper.change((durable) => withAdopted(durable, adoption, observation()));
    } finally {
      leaving = false;
    }
    if (keeper.now().genesis?.uuid !== genesis.uuid) return;
    const { uuid: cluster, founder } = genesis;
    const event = before ? 'left a cluster for another' : 'accepted a cluster';
    log.info(event, { cluster, founder, left: before?.uuid, why });
  }

  return {
    async pass(own) {
      const now = observation();
      await count(deps, now);
      await confirm(deps, now);
      const durable = keeper.now();
      holdsData = own.hasData && !own.empty;
      const uuid = durable.genesis?.uuid;
      if (held === undefined || held.uuid !== uuid) held = { uuid, sinceMs: now.nowMs };
      const step = planGenesis(durable, now, randomUuid(), held.sinceMs, competing);
      let differing: FoundingView['differing'] = [];
      if (step.kind === 'propose') differing = await propose(step.promise, step.to);
      if (step.kind === 'found')
        await found(deps, { uuid: uuidOf(0, randomUuid()), expect: step.expect }, false);
      if (step.kind === 'adopt') await take({ ...step, why: 'it is running' }, undefined, now);
      await decline(deps, { ...own, durable }, now);
      const twoClusters = planTwoClusters({ ...own, durable: keeper.now(), conflictSinceMs }, now);
      // Also while the other one has not answered yet.
      conflictSinceMs = twoClusters.kind === 'none' ? undefined : (conflictSinceMs ?? now.nowMs);
      if (twoClusters.kind === 'leave') await take(twoClusters, durable.genesis, now);
      return { step, twoClusters, conflictSinceMs, differing };
    },

    async answer(kind, asker, body) {
      if (kind === 'promise') {
        const { promise, yielded } = requestSchema.parse(body);
        return keep(keeper, (durable) =>
          answerPromise(durable, observation(), asker, { promise, yielded }, holdsData),
        );
      }
      const { uuid } = adoptSchema.parse(body);
      return keep(keeper, (durable) => answerAdopt(durable, uuid, leaving));
    },
  };
}

type Call = FoundingDeps['call'];

/** @returns the answers that came, whatever came wrong left out */
async function askAll(call: Call, to: readonly string[], request: PromiseRequest) {
  const answers = new Map<string, PromiseAnswer>();
  await Promise.all(
    to.map(async (id) => {
      const read = answerSchema.safeParse(await call(id, 'promise', request).catch(silent));
      if (!read.success) return;
      const { genesis, ...answer } = read.data;
      answers.set(id, { ...answer, ...(isSignedGenesis(genesis) ? { genesis } : {}) });
    }),
  );
  return answers;
}

async function standsBy(call: Call, id: string, { uuid }: Genesis): Promise<boolean> {
  const said = (await call(id, 'adopt', { uuid }).catch(silent)) as { held?: unknown } | undefined;
  return said?.held === true;
}

const silent = (error: unknown) => expected(error, 'node.silent');

async function found(
  { self, keeper, log }: FoundingDeps,
  { uuid, expect }: Pick<Genesis, 'uuid' | 'expect'>,
  agreed: boolean,
): Promise<void> {
  const genesis = signGenesis(self, { uuid, expect });
  const after = await keeper.change((durable) => withFounded(durable, genesis, agreed));
  if (after.genesis?.uuid === uuid) log.info('founded a cluster', { cluster: uuid, expect });
}

/** The number of known machines is stored before any decision: after a cut we would see fewer. */
async function count({ keeper, log }: FoundingDeps, now: Observation): Promise<void> {
  const { confirmed, crowd } = keeper.now();
  const known = crowdOf(keeper.now(), now);
  if (confirmed || known === undefined || known === crowd) return;
  await keeper.change((durable) => ({ ...durable, crowd: known }));
  log.warning('refusing to bootstrap: more machines than expected', { known, expect: now.expect });
}

async function confirm({ keeper, log }: FoundingDeps, now: Observation): Promise<void> {
  if (withConfirmation(keeper.now(), now) === undefined) return;
  const { genesis, confirmed } = await keeper.change((durable) => withConfirmation(durable, now));
  if (confirmed) log.info('the cluster is confirmed', { cluster: genesis?.uuid });
}

async function decline({ keeper, log }: FoundingDeps, own: OwnCluster, now: Observation): Promise<void> {
  const heirs = heirsToDecline(own, now);
  if (heirs.length === 0) return;
  await keeper.change((durable) => {
    if (durable.genesis?.uuid !== own.durable.genesis?.uuid) return undefined;
    return { ...durable, notFollowed: [...(durable.notFollowed ?? []), ...heirs].slice(-MOST_DECLINED) };
  });
  log.warning('not following a cluster recovered from this one, which still has a quorum', {
    heirs: heirs.join(', '),
  });
}

/** Answer another node. What the answer promises is on the disk before it leaves. */
async function keep<A>(
  keeper: Keeper,
  decide: (durable: Durable) => { readonly answer: A; readonly keep?: Durable },
): Promise<A> {
  const made: { answer?: A } = {};
  await keeper.change((durable) => {
    const decided = decide(durable);
    made.answer = decided.answer;
    return decided.keep;
  });
  return made.answer as A;
}
