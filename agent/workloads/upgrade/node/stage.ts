/** Gets a bundle from peers, and has it written to the idle slot while jobs run. */
import { expected } from '../../../base/errors.ts';
import { clock, files } from '../../../base/host.ts';
import { fitOf, parseInspection } from '../../../node/slots/fit.ts';
import type { Slots } from '../../../node/slots/slots.ts';
import {
  removeOtherStores,
  type Store,
  stillMissing,
  storeOf,
  type Verified,
  verifyStore,
} from '../../../node/slots/store.ts';
import type { ServiceContext } from '../../../runtime/contract/service.ts';
import type { Progress, Upgrade } from '../record.ts';
import type { Machine } from './participant.ts';
import { fetchChunks, fetchIndex } from './transfer.ts';

interface Staging {
  readonly context: ServiceContext;
  readonly slots: Slots;
  readonly me: string;
  readonly imageId: string;
  readonly signal: AbortSignal;
}

const PEERS = 6;
/** Suppliers are busy at first. */
const PATIENCE_MS = 10 * 60_000;

export function createStage({ context, slots, me, imageId, signal }: Staging): Machine['stage'] {
  /** Between two calls of one run. */
  let begun:
    | { run: string; sinceMs: number; slot?: { device: string; serial: number }; leftOut?: string }
    | undefined;

  const peersOf = ({ source }: Upgrade): string[] => {
    const alive = context
      .members()
      .flatMap(({ id, status }) => (status === 'alive' && id !== me ? [id] : []));
    const drawn = alive.map((id) => ({ id, lot: Math.random() })).sort((a, b) => a.lot - b.lot);
    return [
      ...new Set([...drawn.slice(0, PEERS).map(({ id }) => id), ...alive.filter((id) => id === source)]),
    ];
  };

  const indexOf = async (upgrade: Upgrade, store: Store): Promise<Verified | undefined> => {
    // The same bundle may have been signed again since.
    const own = (): Promise<Verified | undefined> =>
      verifyStore(context.paths, store).catch((error) =>
        expected(error, 'upgrade.damaged', 'release.', 'file.unreadable'),
      );
    let found = await own();
    for (const peer of peersOf(upgrade))
      if (found === undefined && (await fetchIndex(context, peer, store, signal))) found = await own();
    return found;
  };

  return async (upgrade, forget, tell) => {
    if (begun?.run !== upgrade.run) begun = { run: upgrade.run, sinceMs: clock.monotonicMs() };
    const store = storeOf(context.paths, upgrade.bundle);
    if (begun.slot === undefined && begun.leftOut === undefined) {
      await removeOtherStores(store);
      const { header, serial = 0 } = (await indexOf(upgrade, store)) ?? {};
      if (header?.build !== upgrade.build) return withoutSupplier(begun.sinceMs);
      const { leftOut, refusals } = fitOf(parseInspection(imageId, await slots.inspect()), header);
      if (refusals.length > 0) return { step: 'blocked', detail: refusals.join('; ') };
      if (leftOut !== undefined) begun.leftOut = leftOut;
      else {
        tell('copying unchanged files to the idle slot');
        await forget();
        begun.slot = { device: await slots.begin(store.bundle), serial };
      }
    }
    const { slot, leftOut } = begun;
    if (slot === undefined) return { step: 'left-out', detail: leftOut };
    for (const peer of peersOf(upgrade)) {
      if (await isComplete(store)) break;
      tell('fetching changes from other nodes');
      const bytes = await fetchChunks(context, peer, store, signal);
      if (bytes === 0) continue;
      context.log.info('fetched chunks of the upgrade', { peer, bytes });
      begun.sinceMs = clock.monotonicMs();
    }
    if (!(await isComplete(store))) return withoutSupplier(begun.sinceMs);
    await files.touch(store.complete);
    tell('verifying the idle slot');
    begun = undefined;
    await slots.finish(store.bundle, slot.device);
    return slot.serial;
  };
}

async function isComplete(store: Store): Promise<boolean> {
  for await (const _ of stillMissing(store)) return false;
  return true;
}

function withoutSupplier(sinceMs: number): Progress {
  return clock.monotonicMs() - sinceMs < PATIENCE_MS
    ? { step: 'staging', detail: 'waiting for a node that has the bundle' }
    : {
        step: 'blocked',
        detail:
          'no reachable node has all of the bundle; fix: run clusteros-build rollout upgrade BUNDLE again',
      };
}
