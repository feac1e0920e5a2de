import { AgentError, expected } from '../../../base/errors.ts';
import { children } from '../../../base/host.ts';
import type { Paths } from '../../../base/paths.ts';
import type { JobsAct } from '../../../cluster/accounts/changes.ts';
import { callNode } from '../../../cluster/discovery/call-node.ts';
import type { PeerChannel } from '../../../cluster/discovery/channel/channel.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import type { Done } from '../../../cluster/engine/done.ts';
import { until } from '../../../runtime/contract/poll.ts';
import { CONTROLLER_PROGRAM } from '../controller.ts';
import { CONTROLLER } from '../node.ts';
import { stateFolder } from '../programs.ts';
import type { LostJob } from '../recovery/record.ts';
import { carryOut } from './holder.ts';
import { type Answer, answerSchema, type RunningJob, type Wish, wishSchema } from './messages.ts';

/** Commands for the queue from any node. @throws AgentError `slurm.no-controller`, `slurm.refused` */
export interface SlurmOrders {
  /** Every job that a crash of the controller took from the queue, the oldest first. */
  lostJobs(): Promise<readonly LostJob[]>;
  /** @param node name */
  drainNode(node: string, reason: string): Promise<Done>;
  resumeNode(node: string): Promise<Done>;
  /** What runs there. */
  jobsOn(node: string): Promise<readonly RunningJob[]>;
}

export interface SlurmDesk extends SlurmOrders {
  /** Before a node leaves or is evicted: what still runs there ends, as after a failure of the node. Never throws AgentError. */
  retireNode(node: string): Promise<void>;
  /**
   * Hold, release or cancel the waiting jobs of an account, which must still exist.
   *
   * @returns how many; 0 without SLURM
   */
  changeJobsOf(user: number, act: JobsAct): Promise<number>;
}

interface OrderDeps {
  readonly paths: Paths;
  readonly channel: Pick<PeerChannel, 'handle' | 'call'>;
  readonly get: View['get'];
}

const KIND = 'slurm';
/** An agent that has just started takes up what it held before, and until then neither asks nor answers. */
const STARTED_MS = 20_000;

/** The node that holds the controller does it, so that the others need no SLURM to ask. */
export function createSlurmOrders({ paths, channel, get }: OrderDeps): SlurmDesk {
  const isHeldHere = () =>
    get('roles')?.some(({ role, state }) => role === CONTROLLER && state === 'holding');

  const here = async (wish: Wish): Promise<Answer> => {
    try {
      if (!isHeldHere()) throw noController();
      return await carryOut(wish, paths, stateFolder({ paths }));
    } catch (error) {
      if (!(error instanceof AgentError)) throw error;
      const { code, message, evidence, fix } = error;
      return { problem: { code, message, evidence, fix } };
    }
  };
  channel.handle(KIND, async (_peer, body) => here(wishSchema.parse(body)));

  const holderNow = () => get('registry')?.holders.find(({ role }) => role === CONTROLLER)?.id;
  const hasStarted = async () => {
    const own = ownCardOf({ get });
    const awaitsRegistry = get('consensus')?.quorum === true && get('registry') === undefined;
    return own !== undefined && !awaitsRegistry && (own.id !== holderNow() || isHeldHere() === true);
  };

  const ask = async (wish: Wish): Promise<Answer> => {
    await until(hasStarted, STARTED_MS, new AbortController().signal);
    const holder = holderNow();
    if (holder === undefined) throw noController();
    const nodes = { cards: get('cards') ?? [], gossip: get('gossip') };
    const answer = isHeldHere()
      ? await here(wish)
      : answerSchema.parse(await callNode(channel, nodes, holder, KIND, wish));
    if (!('problem' in answer)) return answer;
    throw new AgentError({ ...answer.problem, exit: 'notDone' });
  };
  const does = async (wish: Wish): Promise<Done> => {
    const answer = await ask(wish);
    return 'done' in answer ? answer : { done: '' };
  };

  return {
    async lostJobs() {
      const all: LostJob[] = [];
      for (let from: number | undefined = 0; from !== undefined; ) {
        const answer: Answer = await ask({ act: 'lost', from });
        const page: { lost: LostJob[]; next?: number | undefined } = 'lost' in answer ? answer : { lost: [] };
        all.push(...page.lost);
        from = page.next;
      }
      return all;
    },
    drainNode: (node, reason) => does({ act: 'drain', node, reason }),
    resumeNode: (node) => does({ act: 'resume', node }),
    async retireNode(node) {
      // Without SLURM, or without its controller, there is nothing to do: SLURM notices the missing node later.
      await ask({ act: 'retire', node }).catch((error) => expected(error, 'slurm.', 'node.', 'program.'));
    },
    async changeJobsOf(user, act) {
      const answer = await ask({ act, user }).catch((error) => expected(error, 'slurm.absent'));
      return answer !== undefined && 'changed' in answer ? answer.changed : 0;
    },
    async jobsOn(node) {
      const answer = await ask({ act: 'jobs', node });
      return 'running' in answer ? answer.running : [];
    },
  };
}

function noController(): AgentError {
  if (!children.programExists(CONTROLLER_PROGRAM)) {
    return new AgentError({
      code: 'slurm.absent',
      exit: 'notDone',
      message: 'SLURM is not part of the image of this node, and no other node runs its controller',
      fix: 'build the image with layers: {slurm: true}',
    });
  }
  return new AgentError({
    code: 'slurm.no-controller',
    exit: 'notDone',
    message: "no node runs SLURM's controller now",
    fix: 'node-agent status says what slurm-controller waits for',
  });
}
