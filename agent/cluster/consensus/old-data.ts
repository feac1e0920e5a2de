import { AgentError } from '../../base/errors.ts';
import type { OwnPast, PastState } from '../discovery/own-past.ts';
import type { FoundCondition } from '../engine/controller.ts';
import type { Keeper } from '../genesis/durable.ts';

/**
 * Whether etcd's data on this disk may be old. The finding is stored until the data is gone or an operator decides: a
 * later, isolated run of the agent must not start with it.
 *
 * @param past absent: nobody can be asked, and the data is believed
 * @param matters etcd does not run, and there is data to start it with
 */
export async function lookAtPast(
  keeper: Keeper,
  past: OwnPast | undefined,
  matters: boolean,
): Promise<PastState> {
  if (!matters) {
    await believe(keeper, past);
    return 'current';
  }
  const state = past?.state() ?? 'current';
  if (state === 'behind' && !keeper.now().behind)
    await keeper.change((durable) => ({ ...durable, behind: true }));
  return keeper.now().behind ? 'behind' : state;
}

/** @throws AgentError `recover.not-old` */
export async function trustDisk(keeper: Keeper, past: OwnPast | undefined): Promise<void> {
  if (!keeper.now().behind && past?.state() !== 'moved') {
    throw new AgentError({
      code: 'recover.not-old',
      exit: 'notDone',
      message: 'nothing prevents etcd from starting with the data on this disk',
      fix: 'run node-agent status to see what this node is waiting for',
    });
  }
  await believe(keeper, past);
}

async function believe(keeper: Keeper, past: OwnPast | undefined): Promise<void> {
  past?.settle();
  if (keeper.now().behind) await keeper.change((durable) => ({ ...durable, behind: undefined }));
}

/** What keeps etcd from starting, in the operator's words. Pure. */
export function held(past: Exclude<PastState, 'current'>): FoundCondition {
  if (past === 'behind') {
    return {
      code: 'consensus.old-data',
      state: 'failed',
      summary:
        "refusing to start etcd: this disk's data is older than peers remember (a restored backup or a cloned disk)",
      endedBy:
        'run sudo node-agent reset --yes to rejoin as a new node; if no other node has the data, run sudo node-agent recover --trust-disk',
    };
  }
  if (past === 'moved') {
    return {
      code: 'consensus.other-machine',
      state: 'waiting',
      summary:
        'refusing to start etcd: this disk was used in another machine, and no peer has confirmed that it is not a clone',
      endedBy:
        'start another node; if only this machine has the data, run sudo node-agent recover --trust-disk',
    };
  }
  return {
    code: 'consensus.joining',
    state: 'waiting',
    summary: "checking with peers that this disk's data is current",
    endedBy: 'no action needed: this takes at most 10 seconds',
  };
}
