import * as z from 'zod';
import { stepOf, USUAL } from '../../base/config/steps.ts';
import { AgentError } from '../../base/errors.ts';
import { roleName } from '../../base/records/records.ts';
import { aliveIn, nodesSeenIn, targetOf } from '../../cluster/discovery/call-node.ts';
import type { PeerChannel } from '../../cluster/discovery/channel/channel.ts';
import type { View } from '../../cluster/engine/controller.ts';
import type { EtcdClient } from '../../cluster/etcd/types.ts';
import { nodeLabels } from '../../cluster/registry/node-labels.ts';
import { mayPlace } from '../contract/placement.ts';
import type { Role } from '../contract/workload.ts';
import { readRole } from '../roles/watch.ts';
import { epochFrom, fenceOf } from './position.ts';
import type { Link } from './sender.ts';
import type { Store } from './store.ts';
import { answerLink, linkOver, MOST_MESSAGE_BYTES } from './wire.ts';

type Get = View['get'];

const KIND = 'replica';
const ANSWER_MS = 10_000;
const opening = z.object({ role: roleName, epoch: z.string().regex(/^\d{1,20}$/) });

/** Living members besides us that may hold the role, as far as this node knows their labels. Pure. */
export function eligibleFor(get: Get, role: Role, me: string): readonly string[] {
  const registry = get('registry');
  const settings = get('facts')?.settings.settings;
  if (registry === undefined || settings === undefined) return [];
  const alive = aliveIn(get('gossip'));
  return [...nodeLabels(registry)]
    .filter(([id]) => id !== me && alive.has(id) && !registry.evicted.includes(id))
    .filter(([, labels]) => mayPlace(role.name, settings.workloads[role.name], labels) === true)
    .map(([id]) => id);
}

/** How often the cluster of this node was recovered. Pure. */
export function recoveriesIn(get: Get): number {
  return get('consensus')?.genesis?.ancestors?.length ?? 0;
}

/** Reach the store of a role on another node, as the holder of the role. @throws AgentError `replica.silent`, `node.silent` */
export async function connectTo(
  channel: Pick<PeerChannel, 'open'>,
  get: Get,
  id: string,
  role: string,
  epoch: string,
): Promise<Link> {
  const silent = (why: string) =>
    new AgentError({ code: 'replica.silent', exit: 'notRunning', message: `it does not answer: ${why}` });
  const target = targetOf(nodesSeenIn({ get }), id);
  const called = await channel.open(target, KIND, { role, epoch }, { streamBytes: MOST_MESSAGE_BYTES });
  if (called.peer === undefined || called.stream === undefined) {
    throw silent(called.failed ?? called.refused?.reason ?? 'it keeps no connection');
  }
  if (called.peer.id !== id) {
    called.stream.close();
    throw silent('another node has its address');
  }
  const slack = () => stepOf(get('timers')?.step ?? USUAL).slack;
  return linkOver(called.stream, () => ANSWER_MS * slack());
}

interface ServeDeps {
  readonly channel: Pick<PeerChannel, 'handle'>;
  readonly get: Get;
  readonly client: Pick<EtcdClient, 'range'>;
  readonly storeOf: (role: string) => Promise<Store>;
}

/** Keep copies only for the holders of roles. */
export function serveCopies({ channel, get, client, storeOf }: ServeDeps): void {
  const holderOf = (role: string) => get('registry')?.holders.find((holder) => holder.role === role);

  const epochOfHolder = ({ fence }: { readonly fence: string }) => epochFrom(fence, recoveriesIn(get));

  /** The registry may be behind: then the key itself is read. */
  const isHolder = async (role: string, epoch: string, id: string): Promise<boolean> => {
    const held = holderOf(role);
    if (held !== undefined && epochOfHolder(held) === epoch) return held.id === id;
    if (held !== undefined && BigInt(epochOfHolder(held)) > BigInt(epoch)) return false;
    const key = await readRole(client, role);
    return key?.createRevision === fenceOf(epoch) && key.id === id;
  };

  channel.handle(KIND, async ({ id }, body, keep) => {
    const { role, epoch } = opening.parse(body);
    if (keep === undefined || !(await isHolder(role, epoch, id))) {
      throw new AgentError({
        code: 'replica.holder',
        exit: 'refused',
        message: `it does not hold the role ${role}`,
      });
    }
    const store = await storeOf(role);
    keep({
      mostBytes: MOST_MESSAGE_BYTES,
      async answer(message) {
        const held = holderOf(role);
        if (held !== undefined && BigInt(epochOfHolder(held)) > BigInt(epoch))
          throw new Error('the role has a new holder');
        const answer = await answerLink(store, epoch, message);
        void store.compact();
        return answer;
      },
    });
    return {};
  });
}
