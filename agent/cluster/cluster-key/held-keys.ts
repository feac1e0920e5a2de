import { isDeepStrictEqual } from 'node:util';
import { AgentError } from '../../base/errors.ts';
import { type CoreSecrets, saveSecrets } from '../../node/identity/core-secret.ts';
import type { ClusterKey, NextKey, RotationMark } from '../../node/identity/key-uses.ts';
import {
  loadRetiredKeys,
  type RetiredKey,
  retire,
  saveRetiredKeys,
} from '../../node/identity/retired-keys.ts';
import { createTurns } from '../engine/serial-queue.ts';
import {
  adoptNextKey,
  forgetNextKey,
  heldKeysMark,
  holdNextKey,
  loadHeldKeys,
  reachRotation,
} from './rotation-store.ts';

/** The cluster key on the disk, and how it changes. Who only uses the key reads the resource `clusterKey`. */
export interface KeyHolder {
  /** As of the last load or change that went well; undefined while the node never held a key that can be trusted. */
  now(): ClusterKey | undefined;
  load(): Promise<ClusterKey | undefined>;
  holdNext(next: NextKey): Promise<void>;
  /**
   * Replace the old key by the new one. The old one is recorded first, so that after a power cut at any moment either
   * key is in use, and nodes that were off can still get the new one.
   */
  adopt(next: Pick<NextKey, 'key'>): Promise<void>;
  forgetNext(): Promise<void>;
  /** Replaces all core secrets of this node. */
  holdSecrets(secrets: CoreSecrets): Promise<void>;
  /** Note that a rotation was reached, before its key is held. */
  reach(mark: RotationMark): Promise<void>;
  /** Called whenever {@link now} says something else than before; there is one listener. */
  onChange(call: () => void): void;
}

/** @param wallClock tells when a key was replaced */
export async function createKeyHolder(state: string, wallClock: () => Date): Promise<KeyHolder> {
  let held: ClusterKey | undefined;
  let changed = () => {};
  // One at a time: an older look at the disk must not win over a newer one.
  const turns = createTurns();
  let retired: readonly RetiredKey[] = [];
  /** Of the files, before the last look that went well. */
  let mark: string | undefined;
  const look = async (ifChanged = false) => {
    const before = held;
    try {
      const now = heldKeysMark(state);
      if (ifChanged && now === mark) return held;
      // A deliberate removal (reset) creates a new holder.
      const found = (await loadHeldKeys(state)) ?? held;
      held = found && { ...found, ...(retired.length === 0 ? {} : { previous: retired }) };
      mark = now;
    } catch (error) {
      // Shown as a condition by whoever gathers the facts; the node goes on by the keys that it had.
      if (!(error instanceof AgentError)) throw error;
    }
    if (!isDeepStrictEqual(before, held)) changed();
    return held;
  };
  const load = () => turns.exclusive(() => look());
  try {
    retired = await loadRetiredKeys(state);
  } catch (error) {
    // Without it the node refuses nodes that were off during the change, and is not affected itself.
    if (!(error instanceof AgentError)) throw error;
  }
  await load();
  return {
    now: () => held,
    load: () => turns.exclusive(() => look(true)),
    async holdNext(next) {
      await holdNextKey(state, next);
      await load();
    },
    async adopt(next) {
      const current = (held ?? (await load()))?.current;
      if (current !== undefined && !current.equals(next.key)) {
        const more = retire(retired, current, wallClock());
        await saveRetiredKeys(state, more);
        retired = more;
      }
      await adoptNextKey(state, next);
      await load();
    },
    async forgetNext() {
      await forgetNextKey(state);
      await load();
    },
    async holdSecrets(secrets) {
      await saveSecrets(state, secrets);
      await load();
    },
    async reach(mark) {
      await reachRotation(state, mark);
      await load();
    },
    onChange: (call) => {
      changed = call;
    },
  };
}
