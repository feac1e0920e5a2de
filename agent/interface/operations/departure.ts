import * as path from 'node:path';
import { files } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Done } from '../../cluster/engine/done.ts';
import type { HaltReason } from '../../cluster/engine/halt-reason.ts';

interface DepartureDeps {
  readonly state: string;
  readonly log: Log;
  /** Tell schedulers that this node leaves; never fails. */
  readonly retire: () => Promise<void>;
  readonly resignRoles: (reason: string) => Promise<void>;
  /** Workloads of every node: stopped while the mesh is up, so that they can deregister. */
  readonly workloads: { readonly stopAll: (reason: string) => Promise<void>; readonly resume: () => void };
  /** The node is no longer a voter, and its name and address are free. @throws AgentError without a quorum */
  readonly leaveConsensus: () => Promise<void>;
  readonly leaveGossip: () => Promise<void>;
}

export interface Departure {
  /** Whether this node has left, in this run or an earlier one. */
  reason(): HaltReason | undefined;
  /** @throws AgentError when the cluster cannot be asked; nothing has changed then */
  leave(): Promise<Done>;
  /** Rejoin the cluster, after the agent has restarted. */
  comeBack(): Promise<void>;
}

/** How a node leaves its cluster cleanly, and stays away over restarts until `node-agent join`. */
export async function createDeparture(deps: DepartureDeps): Promise<Departure> {
  const file = path.join(deps.state, 'left.json');
  let left = (await files.look(file)) !== undefined;
  return {
    reason: () => (left ? { code: 'node.left', condition: LEFT } : undefined),
    async leave() {
      await deps.retire();
      await deps.resignRoles('the node is leaving');
      try {
        await deps.workloads.stopAll('the node is leaving');
        await deps.leaveConsensus();
      } catch (error) {
        deps.workloads.resume();
        throw error;
      }
      await files.writeDurable(file, '{"version":1}\n', 0o600);
      await deps.leaveGossip();
      left = true;
      deps.log.info('left the cluster');
      return {
        done: 'this node has left its cluster',
        note: 'To return: node-agent join ADDRESS, with the address of any member.',
      };
    },
    async comeBack() {
      await files.remove(file);
      left = false;
    },
  };
}

const LEFT = {
  code: 'node.left',
  state: 'waiting',
  summary: 'this node has left its cluster',
  endedBy: 'run node-agent join ADDRESS to return, or node-agent reset --yes to start as a new node',
} as const;
