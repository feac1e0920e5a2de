/** A new agent is tried on one node before the others get it: one that breaks nodes must not break all of them. */

import { createTurns } from '../../../agent/cluster/engine/serial-queue.ts';
import { OperatorError } from '../../errors.ts';
import { COMMAND } from '../../host.ts';

/**
 * @param node one that is not ready proves nothing about the agent, and gets it unless the trial has failed
 * @param update ends when a node that was ready is ready again
 * @throws OperatorError `agent.withheld`; what `update` throws
 */
export type Trial = (
  node: { readonly name: string; readonly isReady: boolean },
  update: () => Promise<void>,
) => Promise<void>;

/** The node has its old agent, so the next one has the trial; or nothing more begins anyway. */
const HARMLESS = ['agent.failed', 'interrupted'];

export const ON_TRIAL = 'waiting until the first node is ready with the new agent';

export function createTrial(): Trial {
  const turns = createTurns();
  let hasPassed = false;
  let broken: string | undefined;
  return async (node, update) => {
    const wasTried = await turns.exclusive(async () => {
      if (broken !== undefined) throw withheld(broken);
      if (hasPassed || !node.isReady) return false;
      try {
        await update();
      } catch (error) {
        // A lost connection counts too: the agent makes the firewall.
        if (!(error instanceof OperatorError && HARMLESS.includes(error.code))) broken = node.name;
        throw error;
      }
      hasPassed = true;
      return true;
    });
    if (!wasTried) await update();
  };
}

function withheld(broken: string): OperatorError {
  return new OperatorError({
    code: 'agent.withheld',
    exit: 'command',
    message: `not updated, because ${broken} did not become ready with the new agent`,
    fix:
      `repair ${broken} before you retry, or restore its previous agent: ${COMMAND} rollout agent FILE --only ` +
      `${broken}`,
  });
}
