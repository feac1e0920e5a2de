import { randomUUID } from 'node:crypto';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { Identity } from '../../node/identity/identity.ts';
import { callNode } from '../discovery/call-node.ts';
import type { PeerChannel } from '../discovery/channel/channel.ts';
import type { OwnPast } from '../discovery/own-past.ts';
import type { Outcome } from '../engine/controller.ts';
import type { Units } from '../engine/units.ts';
import {
  createKeeper,
  type Durable,
  type Keeper,
  loadDurable,
  rememberVoters,
  saveDurable,
} from '../genesis/durable.ts';
import { createFounding, type Founding } from '../genesis/founding.ts';
import { createObserver, type Observation } from '../genesis/observation.ts';
import { createAnnouncer } from './announce.ts';
import { setAside } from './data.ts';
import { createShownSize } from './database-size.ts';
import { type Inputs, observationInputs } from './inputs.ts';
import { createMember, type Member, type MemberView } from './member.ts';
import { renameMissing } from './missing.ts';
import { isCalm, LEFT, NO_CORE_NODE, outcomeOf } from './outcome.ts';
import { paceOf } from './pace.ts';
import type { SurveyAnswer } from './survey.ts';

/** Consensus for as long as the node has one identity. */
export interface Life {
  readonly identity: Identity;
  readonly keeper: Keeper;
  readonly member: Member;
  readonly answer: Founding['answer'];
  /** Of the last pass. */
  readonly inputs: () => Inputs;
  readonly observation: () => Observation;
  readonly surveyed: () => SurveyAnswer;
  /** @param evicted ids of nodes that do not count, whatever their cards say */
  pass(inputs: Inputs, evicted: readonly string[]): Promise<Outcome>;
}

export interface LifeDeps {
  readonly paths: Paths;
  readonly log: Log;
  readonly units: Units;
  readonly channel: Pick<PeerChannel, 'handle' | 'call'>;
  /** While true, etcd restarts at once for new CA keys: the rotation already controls the order. */
  readonly mayRestart?: () => boolean;
  /** What other nodes know of this one; without it, the data on the disk is trusted. */
  readonly past?: OwnPast;
  /** Whether workloads have work of users on this node: see `Workload.isUsed`. */
  readonly isUsed?: () => Promise<boolean>;
}

export async function beginLife(deps: LifeDeps, identity: Identity, first: Inputs): Promise<Life> {
  const { paths, log, channel } = deps;
  const keeper = await keeperOf(paths.state);
  // From here on others can be seen: without a cluster key, however long, they cannot.
  const observer = createObserver(clock.monotonicMs());
  const member = createMember({ ...deps, keeper });
  let inputs = first;
  let evicted: readonly string[] = [];
  let last: MemberView | undefined;
  let place: SurveyAnswer['place'] = 'none';
  let steppedMs = Number.NEGATIVE_INFINITY;
  const shownSize = createShownSize();
  const announce = createAnnouncer(channel);
  const observation = () =>
    observer.look({ ...observationInputs(inputs), nowMs: clock.monotonicMs(), evicted });
  const founding = createFounding({
    self: identity,
    keeper,
    observation,
    call: (id, kind, body) => callNode(channel, inputs, id, kind, body),
    randomUuid: randomUUID,
    log,
  });

  return {
    identity,
    keeper,
    member,
    answer: founding.answer,
    inputs: () => inputs,
    observation,
    surveyed: () => ({
      uuid: keeper.now().genesis?.uuid,
      quorum: last?.look.members !== undefined,
      place,
      isRelayed: inputs.isRelayed,
      index: last?.look.local ? last.look.status?.raftIndex : undefined,
    }),
    async pass(now, gone) {
      [inputs, evicted] = [now, gone];
      const before = keeper.now();
      const { genesis, started, staleData, left } = before;
      if (left) {
        await member.etcd.stop();
        await setAside(paths.state);
        return LEFT;
      }
      const { geneses, nowMs: beganMs } = observation();
      if (inputs.isRelayed && genesis === undefined && geneses.length === 0) return NO_CORE_NODE;
      const hasData = started === true && !staleData;
      const hasRivals = geneses.some((other) => other.genesis.uuid !== genesis?.uuid);
      const found = await founding.pass({
        hasData,
        empty: hasRivals && hasData && (await member.isEmpty()) && !(await deps.isUsed?.()),
        quorum: last?.look.members !== undefined,
        quorumLostMs: last?.quorumLostMs,
      });
      const seen = observation();
      const { nowMs, present } = seen;
      announce(inputs, keeper.now(), present);
      const progress = progressOf(before, last);
      last = await member.pass({ ...inputs, nowMs, present }).catch(renameMissing);
      const unwritten = await rememberVoters(keeper, last.look.members);
      const facts = { durable: keeper.now(), member: last, applied: member.hasApplied(inputs.caKeys) };
      const outcome = outcomeOf({
        ...{ ...facts, inputs, observation: seen, founding: found },
        tls: member.etcd.tls,
        snapshot: member.snapshots.state(),
        databaseBytes: shownSize(last.look.status?.dbSize, nowMs),
      });
      place = outcome.outputs.consensus.place;
      const endedMs = clock.monotonicMs();
      if (progressOf(facts.durable, last) !== progress) steppedMs = endedMs;
      return {
        ...outcome,
        ...paceOf({ isCalm: isCalm(facts), sinceStepMs: endedMs - steppedMs, tookMs: endedMs - beganMs }),
        conditions: [...unwritten, ...outcome.conditions],
      };
    },
  };
}

/** Differs after a step on the way into a cluster, or of its members: the next one may follow at once. */
function progressOf(
  { genesis, confirmed, started, clusterId }: Durable,
  seen: MemberView | undefined,
): string {
  const { joining, membership } = seen ?? {};
  const isChange = membership !== undefined && membership.kind !== 'calm' && membership.kind !== 'wait';
  return [genesis?.uuid, confirmed, started, clusterId, joining?.kind, isChange && membership.kind].join();
}

export async function keeperOf(state: string): Promise<Keeper> {
  return createKeeper(await loadDurable(state), (durable) => saveDurable(state, durable));
}
