import { quorumMsOf, stepOf } from '../../base/config/steps.ts';
import { AgentError, expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Timers } from '../engine/resources.ts';
import { outlast } from '../etcd/retry.ts';
import type { Keeper } from '../genesis/durable.ts';
import { setAside } from './data.ts';
import { mayBegin } from './joining.ts';
import { wishKey } from './keys.ts';
import { awaited } from './local-etcd.ts';
import type { Member } from './member.ts';

interface LeaveDeps {
  readonly keeper: Keeper;
  readonly member: Member;
  readonly self: string;
  readonly state: string;
  readonly log: Log;
  readonly timers: Timers;
  readonly exclusive: <T>(work: () => Promise<T>) => Promise<T>;
}

/** Handing over, a new learner's growth, its promotion and our removal, with pauses between; at the usual pace. */
const LEAVE_MS = 120_000;

/**
 * Take this node out of its cluster in order: the leader removes it from the voters, then its data is put aside.
 * The last node of a cluster just stops.
 *
 * @returns what was done
 * @throws AgentError `leave.not-begun`, `leave.no-quorum`, `leave.timeout`; the node is then still a member
 */
export async function leaveCluster(deps: LeaveDeps): Promise<string> {
  const { keeper, member, self, state, log, exclusive } = deps;
  const limitMs = LEAVE_MS * stepOf(deps.timers.step).slack;
  const quorumMs = quorumMsOf(stepOf(deps.timers.step));
  const began = clock.monotonicMs();
  if (keeper.now().genesis !== undefined) {
    if (!mayBegin(keeper.now())) {
      throw new AgentError({
        code: 'leave.not-begun',
        exit: 'notDone',
        message: 'cannot leave: the expected machines have not formed the cluster yet',
        fix: 'see node-agent status; to leave anyway, run node-agent reset --yes',
      });
    }
    const members = await outlast(() => member.client.members(), quorumMs).catch((cause: unknown) => {
      expected(cause, 'etcd.');
      throw new AgentError({
        code: 'leave.no-quorum',
        exit: 'notDone',
        message: 'cannot leave: the cluster has no quorum',
        fix: 'bring the voters back; to leave without them: node-agent reset --yes',
        cause,
      });
    });
    // An absent learner has a copy, and does not block a leave.
    const isLast = (all: typeof members) =>
      all.some(({ name }) => name === self) &&
      all.every(({ name, learner }) => name === self || learner) &&
      member.isAlone();
    if (!isLast(members)) {
      await outlast(() => member.client.put(wishKey('leaving', self), ''), quorumMs);
      const gone = await awaited(async () => {
        const now = await member.client.members();
        // When all leave at once, nobody is left to remove the last one. A learner may still become its successor.
        return (now.length === 1 && isLast(now)) || now.every(({ name }) => name !== self);
      }, limitMs);
      if (!gone) {
        await member.client.delete(wishKey('leaving', self)).catch((error) => expected(error, 'etcd.'));
        throw new AgentError({
          code: 'leave.timeout',
          exit: 'notDone',
          message: `the leader did not remove this voter within ${limitMs / 1000} s`,
          fix: 'see node-agent status on the leader, then retry; or run node-agent reset --yes',
        });
      }
    }
  }
  await exclusive(async () => {
    await keeper.change(() => ({ left: true }));
    await member.etcd.stop();
    await setAside(state);
  });
  log.info('left the cluster', { tookMs: Math.round(clock.monotonicMs() - began) });
  return 'this node has left its cluster; its data was moved aside';
}
