import * as z from 'zod';
import { clock } from '../../base/host.ts';
import { evict, readmit } from '../../cluster/admission/admission.ts';
import { addJoin, removeJoin } from '../../cluster/admission/joins.ts';
import { doneSchema } from '../../cluster/engine/done.ts';
import { findMember, findNode } from '../../cluster/registry/find-node.ts';
import { readRegistry } from '../../cluster/registry/read.ts';
import {
  defineOperation,
  emptyRequest,
  LONG_MS,
  type Member,
  nodeRequest,
} from '../../runtime/contract/operation.ts';
import {
  admitMachine,
  beginLockOut,
  closeAdmission,
  closingOf,
  sealForEvicted,
  showAdmission,
} from './admission.ts';
import type { CoreContext } from './context.ts';
import { requestReset } from './reset.ts';

const LEAVE_MS = 30_000;

/** `host`, `host:port` or `[IPv6]:port`. */
const addressRequest = z.strictObject({ address: z.string().min(1).max(300) });

export const addJoinAddress = defineOperation({
  method: 'POST',
  path: '/v1/join',
  summary: 'keep trying to join through an address; a node that has left returns',
  request: addressRequest,
  response: doneSchema,
  async handle(context: CoreContext, { address }) {
    context.joinsChanged(await addJoin(context.paths.state, address));
    if (context.departure.reason() !== undefined) void comeBack(context);
    return {
      done: `will keep trying to join through ${address}`,
      note: 'Run node-agent members to see when it has joined.',
    };
  },
});

export const forgetJoinAddress = defineOperation({
  method: 'POST',
  path: '/v1/join/forget',
  summary: 'stop trying to join through an address',
  request: addressRequest,
  response: doneSchema,
  async handle({ joinsChanged, paths }: CoreContext, { address }) {
    joinsChanged(await removeJoin(paths.state, address));
    return {
      done: `will no longer contact ${address}`,
      note: 'A machine that has already joined stays a member; to remove it, run node-agent evict.',
    };
  },
});

export const leaveCluster = defineOperation({
  method: 'POST',
  path: '/v1/leave',
  summary: 'hand over roles and vote, then leave the cluster',
  request: emptyRequest,
  response: doneSchema,
  timeoutMs: LONG_MS,
  handle: ({ departure }: CoreContext) => departure.leave(),
});

export const drainSelf = defineOperation({
  method: 'POST',
  path: '/v1/drain',
  summary: 'take no new jobs or pods before a shutdown; repeat until nothing runs',
  request: emptyRequest,
  response: z.object({
    /** `job 17`, `pod lab/web-1`. */
    running: z.array(z.string()).readonly(),
    /** The setting `shutdown.wait`. */
    waitSeconds: z.number(),
  }),
  handle: async ({ drain, get }: CoreContext) => ({
    running: await drain(),
    waitSeconds: get('facts')?.settings.settings?.shutdown.wait ?? 0,
  }),
});

export const evictNode = defineOperation({
  method: 'POST',
  path: '/v1/evict',
  summary: 'remove a node from the cluster and block it from rejoining',
  request: nodeRequest.extend({ revokeTokens: z.boolean().optional(), replaceKey: z.boolean().optional() }),
  response: doneSchema,
  needs: ['quorum'],
  async handle(context: CoreContext, { node, revokeTokens, replaceKey }) {
    const { id, name } = findMember(context.members(), node);
    if (id !== context.self()) await context.retireNode(name);
    const meshKey = context.get('cards')?.find(({ card }) => card.id === id)?.card.meshKey;
    const closing = replaceKey ? closingOf(context, (await readRegistry(context.etcd)).admission) : [];
    const done = await evict(
      context,
      id,
      { name, revokeTokens: replaceKey || revokeTokens, meshKey },
      closing,
    );
    if (replaceKey) await beginLockOut(context);
    return done;
  },
});

export const readmitNode = defineOperation({
  method: 'POST',
  path: '/v1/readmit',
  summary: 'let an evicted node return',
  request: nodeRequest,
  response: doneSchema,
  needs: ['quorum'],
  async handle(context: CoreContext, { node }) {
    const id = findEvicted(context.members(), node);
    await sealForEvicted(context, id);
    return readmit(context, id);
  },
});

export const resetNode = defineOperation({
  method: 'POST',
  path: '/v1/reset',
  summary: 'leave the cluster and remove all state of this node',
  request: emptyRequest,
  response: doneSchema,
  timeoutMs: LONG_MS,
  async handle(context: CoreContext) {
    await requestReset(context.paths, context.now());
    void leaveThenRestart(context);
    return {
      done: 'resetting this node: all of its state is being removed',
      note: 'A seed that is still attached is applied again at once.',
    };
  },
});

export const MEMBERSHIP_OPERATIONS = [
  addJoinAddress,
  forgetJoinAddress,
  leaveCluster,
  drainSelf,
  evictNode,
  readmitNode,
  showAdmission,
  closeAdmission,
  admitMachine,
  resetNode,
];

/** An evicted node may be known by its id alone. */
function findEvicted(members: readonly Member[], text: string): string {
  const evicted = members.filter((member) => member.evicted);
  if (/^[1-9A-HJ-NP-Za-km-z]{43,44}$/.test(text)) return text;
  const [other] = members.filter(({ name, evicted: out }) => name === text && !out);
  // The name selects the node, and `readmit` then reports that it was not evicted.
  if (other !== undefined && !evicted.some(({ name }) => name === text)) return other.id;
  return findNode(evicted, text).id;
}

/** Before a reset, the node leaves its cluster if the cluster can be reached. */
async function leaveThenRestart({ departure, log, again }: CoreContext): Promise<void> {
  const left = new AbortController();
  try {
    await Promise.race([departure.leave(), clock.pause(LEAVE_MS, left.signal)]);
  } catch (error) {
    log.warning('resetting the node although it could not leave the cluster', { reason: String(error) });
  }
  left.abort();
  again();
}

async function comeBack({ consensus, departure, log, again }: CoreContext): Promise<void> {
  try {
    await consensus.rejoin();
    await departure.comeBack();
    again();
  } catch (error) {
    log.error('the node could not rejoin the cluster', { reason: String(error) });
  }
}
