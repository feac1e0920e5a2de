import { AgentError, isExpected } from '../../base/errors.ts';
import type { Disk } from '../../base/host/append-log.ts';
import { createTurns } from '../../cluster/engine/serial-queue.ts';
import type { Chain } from './chain.ts';
import { openChains } from './chains.ts';
import { compactFrom, writeWhole } from './compact.ts';
import { findPacks, type Whole } from './pack.ts';
import { headOf, isWhole, placePacks } from './placement.ts';
import { NOTHING, type Position } from './position.ts';
import { chunksOf, treeAt } from './replay.ts';
import type { Tree } from './tree.ts';

export interface Generation extends Whole {
  readonly at: Position;
}

/** The state of one role on one node, as its holder has it and as the others keep it for the next one. */
export interface Store {
  /** Of the newest pack, also when its generation is not whole yet. */
  readonly head: Position;
  /** Of the newest packs, the newest first. */
  recent(): readonly Position[];
  /** Whole ones, the newest first. */
  generations(): readonly Generation[];
  has(at: Position): boolean;
  /**
   * Take packs over; they last over a power cut when it settles. What is there already stays, and what an older holder
   * wrote beside it goes.
   *
   * @param epoch of the sender: an older one changes nothing
   * @param after the pack that they follow; '' for a whole state
   * @returns the head: not that of the packs when they do not follow on what is here
   * @throws AgentError `replica.older`, `disk.full`
   */
  put(epoch: string, after: Position, packs: Buffer): Promise<Position>;
  /** What comes after a pack, some MiB at most; a whole state when that one is not known. Undefined for nothing. */
  next(after: Position, until?: Position): Promise<Packs | undefined>;
  /** @throws AgentError `replica.damaged` */
  tree(at: Position): Promise<Tree>;
  /** See `chunksOf`. */
  chunks(at: Position, tree: Tree): AsyncGenerator<readonly [digest: string, bytes: Buffer], void, void>;
  /** Start a new file when the old one has too much unused data; concurrent writes wait only briefly. */
  compact(): Promise<void>;
  close(): Promise<void>;
}

export interface Packs {
  readonly after: Position;
  readonly packs: Buffer;
  /** Of the last one. */
  readonly last: Position;
}

const RECENT = 64;
const SLICE_BYTES = 4 * 2 ** 20;

export async function openStore(disk: Disk): Promise<Store> {
  const chains = await openChains(disk);
  const { exclusive: inTurn } = createTurns();
  let compacting: Promise<void> | undefined;
  const find = (at: Position) => {
    const chain = chains.all.findLast((each) => each.indexOf(at) >= 0);
    if (chain === undefined) throw new AgentError(missing(at));
    return { chain, index: chain.indexOf(at) };
  };

  /** Packs after a damaged one are useless: without them the whole state is sent again. */
  const heal = async (chain: Chain) => {
    const { damagedAt } = chain;
    if (damagedAt !== undefined) await inTurn(() => chain.cut(damagedAt));
  };

  const put = async (epoch: string, after: Position, bytes: Buffer): Promise<Position> => {
    const { packs, end } = findPacks(bytes);
    const place = end < bytes.length ? undefined : placePacks(chains.all, epoch, after, packs);
    if (place === undefined) return headOf(chains.all.at(-1));
    const chain = place.chain ?? (await chains.openNext());
    await chains.keep([...place.keep, chain]);
    const fresh = packs.slice(place.known);
    const start = fresh[0]?.offset;
    if (start === undefined) return headOf(chain);
    if (place.cutAt !== undefined) await chain.cut(place.cutAt);
    const places = fresh.map((pack) => ({ ...pack, offset: pack.offset - start }));
    await chain.append(bytes.subarray(start), places);
    if (isWhole(chain)) await chains.keep([chain]);
    return headOf(chain);
  };

  const compact = async (): Promise<void> => {
    const [old, ...others] = chains.all;
    const index = old === undefined || others.length > 0 ? undefined : compactFrom(old.packs);
    if (old === undefined || index === undefined) return;
    const at = old.packs[index]?.head.at ?? NOTHING;
    try {
      const chain = await chains.openNext();
      let isKept = false;
      try {
        await writeWhole(old, index, chain);
        await inTurn(async () => {
          if (chains.all.length > 1 || chains.all[0] !== old || old.indexOf(at) !== index) return;
          await copyPacks(old, index + 1, chain);
          isKept = true;
          await chains.keep([chain]);
        });
      } finally {
        if (!isKept) await chains.drop(chain);
      }
    } catch (error) {
      // The old file is as good as before.
      if (!isExpected(error, 'replica.', 'disk.full', 'file.')) throw error;
      await heal(old);
    }
  };

  return {
    get head() {
      return headOf(chains.all.at(-1));
    },
    recent: () => recentOf(chains.all.at(-1)),
    generations: () => chains.all.flatMap(wholesOf).reverse(),
    has: (at) => chains.all.some((chain) => chain.indexOf(at) >= 0),
    put: (epoch, after, packs) => inTurn(() => put(epoch, after, packs)),
    next: (after, until) =>
      inTurn(async () => {
        const chain = until === undefined ? chains.all.at(-1) : find(until).chain;
        return chain && packsAfter(chain, after, until);
      }),
    tree: (at) => {
      const { chain, index } = find(at);
      return treeAt(chain, index).finally(() => heal(chain));
    },
    async *chunks(at, tree) {
      const { chain, index } = find(at);
      try {
        yield* chunksOf(chain, index, tree);
      } finally {
        await heal(chain);
      }
    },
    compact() {
      compacting ??= compact().finally(() => {
        compacting = undefined;
      });
      return compacting;
    },
    close: () =>
      inTurn(async () => {
        for (const chain of chains.all) await chain.close();
      }),
  };
}

async function packsAfter(chain: Chain, after: Position, until?: Position): Promise<Packs | undefined> {
  const index = chain.indexOf(after) + 1;
  const end = until === undefined ? chain.packs.length : chain.indexOf(until) + 1;
  if (index >= end) return undefined;
  const { bytes, next } = await chain.slice(index, end, SLICE_BYTES);
  const last = chain.packs[next - 1]?.head.at ?? NOTHING;
  return { after: index === 0 ? NOTHING : after, packs: bytes, last };
}

async function copyPacks(from: Chain, index: number, to: Chain): Promise<void> {
  for (let at = index; at < from.packs.length; ) {
    const { bytes, next } = await from.slice(at, from.packs.length, SLICE_BYTES);
    await to.append(bytes, findPacks(bytes).packs);
    at = next;
  }
}

function recentOf(chain: Chain | undefined): readonly Position[] {
  const packs = chain?.packs.slice(-RECENT) ?? [];
  return packs.map(({ head }) => head.at).reverse();
}

function wholesOf({ packs }: Chain): readonly Generation[] {
  return packs.flatMap(({ head: { at, whole } }) => (whole ? [{ at, ...whole }] : []));
}

function missing(at: Position) {
  return {
    code: 'replica.missing',
    exit: 'notDone',
    message: `this node does not have generation ${at.split('.')[1]} of the state`,
  } as const;
}
