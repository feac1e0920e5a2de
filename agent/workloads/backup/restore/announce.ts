/**
 * All nodes switch by a two-phase commit. A node checks the founder while the cluster has a quorum, and notes that on its
 * disk: when the order comes, most voters may have switched already.
 */
import * as z from 'zod';
import { AgentError, expected } from '../../../base/errors.ts';
import { clock, files } from '../../../base/host.ts';
import { uuidSchema } from '../../../base/records/card.ts';
import { callNode, nodesSeenIn, targetOf } from '../../../cluster/discovery/call-node.ts';
import type { Controller, Outcome } from '../../../cluster/engine/controller.ts';
import { needRoom } from '../../../runtime/contract/disk-space.ts';
import { mayHoldSecrets } from '../../../runtime/contract/placement.ts';
import type { ServiceContext } from '../../../runtime/contract/service.ts';
import { inBackupFolder } from '../work-folder.ts';
import { loadOrder, type Order, orderSchema, saveOrder } from './order.ts';

const [PREPARE, COMMIT] = ['restore-prepare', 'restore-commit'];
export const PROMISE = 'promised';
/** For an answer to leave before the agent restarts. */
const ANSWER_MS = 1_000;
/** Long enough for a rack to boot after a power cut. */
const PATIENCE_MS = 180_000;

export function serveRestore(context: ServiceContext, isUsed: () => Promise<boolean>): void {
  const { channel, paths } = context;
  const promise = inBackupFolder(paths, PROMISE);
  const refused = (message: string): AgentError =>
    new AgentError({ code: 'restore.refused', exit: 'refused', message });
  channel.handle(PREPARE, async ({ id }, body) => {
    const { uuid } = z.object({ uuid: uuidSchema.optional() }).parse(body);
    if (!mayHoldSecrets(context, id)) throw refused('only core nodes restore a cluster');
    await needRoom(paths.state);
    if (uuid !== undefined) {
      await files.needFolder(inBackupFolder(paths), 0o700);
      await files.writeDurable(promise, `${id} ${uuid}`, 0o600);
    }
    return { isUsed: await isUsed() };
  });
  channel.handle(COMMIT, async ({ id }, body) => {
    const order = orderSchema.parse(body);
    if (context.get('consensus')?.genesis?.uuid === order.genesis.uuid) return {};
    const promised = (await files.readLimited(promise, 200))?.bytes.toString();
    if (promised !== `${id} ${order.genesis.uuid}`) throw refused('this node did not agree to the restore');
    await saveOrder(paths, { ...order, step: 'clear' });
    clock.after(ANSWER_MS, context.again);
    return {};
  });
}

/** @param uuid of the restored cluster; without it the node promises nothing. @throws AgentError `node.silent` */
export async function prepareNode(
  context: ServiceContext,
  id: string,
  uuid?: string,
): Promise<{ isUsed: boolean }> {
  return z
    .object({ isUsed: z.boolean() })
    .parse(await callNode(context.channel, nodesSeenIn(context), id, PREPARE, { uuid }));
}

/** On the founder, which switches last: afterwards it has another key than nodes that were not told. */
export function announceController(context: ServiceContext): { controller: Controller; announce(): void } {
  const { paths, log } = context;
  let nudge = (): void => {};
  let endMs: number | undefined;

  async function tell(order: Order, id: string): Promise<string[]> {
    // Nodes get the core secret when they become core nodes.
    const theirs: Order = { ...order, keys: { ...order.keys, core: undefined }, untold: [] };
    try {
      const { peer, refused } = await context.channel.call(
        targetOf(nodesSeenIn(context), id),
        COMMIT,
        theirs,
      );
      // A node whose answer was lost has the key of the backup by now, and cannot answer again.
      return peer?.id === id || refused?.code === 'other-key' ? [] : [id];
    } catch (error) {
      expected(error, 'node.silent');
      return [id];
    }
  }

  const controller: Controller = {
    name: 'restore',
    inputs: ['facts'],
    outputs: [],
    async reconcile(view): Promise<Outcome> {
      nudge = view.nudge;
      const order = await loadOrder(paths);
      if (order?.step !== 'announce') return {};
      endMs ??= clock.monotonicMs() + PATIENCE_MS;
      const untold = (await Promise.all(order.untold.map((id) => tell(order, id)))).flat();
      const waits = untold.length > 0 && clock.monotonicMs() < endMs;
      await saveOrder(paths, { ...order, untold, step: waits ? 'announce' : 'clear' });
      if (waits) return { againMs: 2_000 };
      if (untold.length > 0) log.warning('some nodes did not confirm the restore', { nodes: untold.join() });
      clock.after(ANSWER_MS, context.again);
      return {};
    },
  };
  return { controller, announce: () => nudge() };
}
