import { AgentError, isExpected } from '../../base/errors.ts';
import type { View } from '../engine/controller.ts';
import { callNode, nodesSeenIn } from './call-node.ts';
import type { PeerChannel } from './channel/channel.ts';
import { ownCardOf } from './own-card.ts';

/** Ask the living core nodes in turn, voters first, until one answers. @throws AgentError `node.silent` */
export async function callCore(
  channel: Pick<PeerChannel, 'call'>,
  { get }: Pick<View, 'get'>,
  kind: string,
  body: unknown,
): Promise<unknown> {
  const nodes = nodesSeenIn({ get });
  const { voters = [], lastVoters = [] } = get('consensus') ?? {};
  const isAlive = (id: string) => nodes.gossip?.members.some((it) => it.id === id && it.status === 'alive');
  let evidence: string | undefined;
  for (const id of new Set([...voters, ...(get('core') ?? []), ...lastVoters])) {
    if (id === ownCardOf({ get })?.id || !isAlive(id)) continue;
    try {
      return await callNode(channel, nodes, id, kind, body);
    } catch (error) {
      if (!(error instanceof AgentError) || !isExpected(error, 'node.silent')) throw error;
      evidence = error.evidence;
    }
  }
  throw new AgentError({
    code: 'node.silent',
    exit: 'notRunning',
    message: 'no core node answers',
    evidence,
    fix: 'start the core nodes; see node-agent status',
  });
}
