import { expected } from '../../base/errors.ts';
import type { Log } from '../../base/log.ts';
import { KEYS } from '../../base/records/keys.ts';
import { type EtcdClient, EtcdError, type EtcdMember, type EtcdStatus } from '../etcd/types.ts';
import type { Durable } from '../genesis/durable.ts';
import { readWishes, wishKey } from './keys.ts';
import { factsOf, type LeaderMemory, leadershipOf, NOTHING_MEASURED } from './leader-facts.ts';
import type { ClusterLook } from './member-status.ts';
import { localUrlOf, type ReadyInputs } from './member-step.ts';
import { type MembershipFacts, type MembershipStep, nodeOf, planMembership } from './membership.ts';
import { createDatabaseCare, databasesOf } from './run-maintenance.ts';

/** The duties of the agent beside the Raft leader: it carries out the decisions on members and on the database. */
interface LeaderDuties {
  /** One look and at most one change; undefined where another agent leads. */
  pass(look: ClusterLook, inputs: ReadyInputs, durable: Durable): Promise<MembershipStep | undefined>;
  /** Another agent leads now, or another cluster: measurements from there do not count here. */
  rest(): void;
}

export function createLeaderDuties(client: EtcdClient, log: Log): LeaderDuties {
  const database = createDatabaseCare(client, log);
  let memory: LeaderMemory = { ...NOTHING_MEASURED, failedMs: new Map() };
  let lastRefusal = '';
  /** The members as the other agents were last told to look at them. */
  let told: string | undefined;

  async function act(step: MembershipStep, facts: MembershipFacts, local: string): Promise<void> {
    const say = (event: string, member: EtcdMember, why?: string) =>
      log.info(event, { node: nodeOf(member, facts.nodes)?.id ?? member.name, member: member.id, why });
    if (step.kind === 'add') {
      await client.addMember([step.node.peerUrl], true);
      log.info('added a learner', { node: step.node.id, address: step.node.peerUrl });
    } else if (step.kind === 'promote') {
      await client.promoteMember(step.member.id);
      say('promoted a learner to voter', step.member);
    } else if (step.kind === 'remove') {
      await client.removeMember(step.member.id);
      say('removed a member', step.member, step.why);
      const id = nodeOf(step.member, facts.nodes)?.id ?? step.member.name;
      if (facts.lost.has(id)) await client.delete(wishKey('lost', id));
    } else if (step.kind === 'yield') {
      await client.moveLeader(local, step.to.id);
      say('transferred leadership', step.to, step.why);
    }
    if (step.kind === 'add' || step.kind === 'remove' || step.kind === 'yield')
      memory = { ...memory, lastChangeMs: facts.nowMs };
  }

  /** etcd has no watch for its members. A full database takes no write, and its care must go on. */
  async function tell(members: readonly EtcdMember[]): Promise<void> {
    const now = members.map(({ id, learner }) => `${id} ${learner}`).join();
    if (now === told) return;
    told = now;
    await client.put(KEYS.membersChanged, '').catch((error) => expected(error, 'etcd.'));
  }

  /** Refused: the state has changed, or the cluster has not settled. The next pass looks again. */
  function refused(error: unknown): MembershipStep {
    if (!(error instanceof EtcdError)) throw error;
    if (lastRefusal !== error.message)
      log.info('etcd refused a membership change', { reason: error.message });
    lastRefusal = error.message;
    return { kind: 'wait', for: error.message };
  }

  const rest = () => {
    memory = { ...memory, ...NOTHING_MEASURED };
    told = undefined;
  };

  return {
    rest,
    async pass(look, inputs, durable) {
      const leader = leadershipOf(look, inputs, durable);
      if (leader === undefined) {
        rest();
        return undefined;
      }
      const { members, status, nowMs } = leader;
      await tell(members);
      const [statuses, wishes] = await Promise.all([statusesOf(client, members), readWishes(client)]);
      for (const id of wishes.lost) {
        if (!members.some(({ name }) => name === id)) await client.delete(wishKey('lost', id));
      }
      const seen = factsOf(memory, leader, statuses, wishes);
      memory = seen.memory;
      const planned = planMembership(seen.facts);
      const step = await act(planned, seen.facts, localUrlOf(inputs)).then(() => planned, refused);
      if (step.kind === 'calm') await database.pass(databasesOf(members, statuses, status.leader), nowMs);
      return step;
    },
  };
}

/** By member id; who does not answer is missing. */
async function statusesOf(
  client: EtcdClient,
  members: readonly EtcdMember[],
): Promise<ReadonlyMap<string, EtcdStatus>> {
  const found = new Map<string, EtcdStatus>();
  await Promise.all(
    members.map(async ({ id, clientUrls: [endpoint] }) => {
      const status = endpoint && (await client.status(endpoint).catch((error) => expected(error, 'etcd.')));
      if (status) found.set(id, status);
    }),
  );
  return found;
}
