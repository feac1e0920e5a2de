import { AgentError } from '../../base/errors.ts';
import { type Chain, follows } from './chain.ts';
import type { PackPlace } from './pack.ts';
import { comparePositions, epochOf, NOTHING, type Position } from './position.ts';

type Packs = Pick<Chain, 'packs' | 'indexOf'>;

/** Where packs from another node go. */
interface Placement<C> {
  /** Undefined for a new one. */
  readonly chain: C | undefined;
  /** What stays besides; all others are half a state whose sender is gone. */
  readonly keep: readonly C[];
  /** So many of the packs are there already. */
  readonly known: number;
  /** Index in the chain from which on there are others instead. */
  readonly cutAt?: number;
}

/**
 * Find the chain that packs continue. Pure.
 *
 * @param chains the last one is written to
 * @param epoch of the sender
 * @param after the pack before them; '' for a whole state
 * @returns undefined when they do not follow on what is here
 * @throws AgentError `replica.older`
 */
export function placePacks<C extends Packs>(
  chains: readonly C[],
  epoch: string,
  after: Position,
  packs: readonly PackPlace[],
): Placement<C> | undefined {
  const [first] = packs;
  const isBroken = packs.some(({ head }, index) => index > 0 && !follows(packs[index - 1]?.head, head));
  if (first === undefined || isBroken || first.head.after !== after) return undefined;
  const last = chains.at(-1);
  if (BigInt(epoch) < BigInt(epochOf(headOf(last)))) throw new AgentError(OLDER);
  const chain = chains.findLast((each) =>
    after === NOTHING ? each.indexOf(first.head.at) === 0 : each.indexOf(after) >= 0,
  );
  if (chain === undefined) {
    const mayBegin = after === NOTHING && isNewer(first.head.at, epoch, last);
    return mayBegin ? { chain, keep: chains.filter(isWhole), known: 0 } : undefined;
  }
  const keep = chains.slice(0, chains.indexOf(chain));
  const from = chain.indexOf(after) + 1;
  const unknown = packs.findIndex(({ head }, index) => chain.packs[from + index]?.head.at !== head.at);
  const known = unknown < 0 ? packs.length : unknown;
  const other = chain.packs[from + known];
  if (unknown < 0 || other === undefined) return { chain, keep, known };
  // A holder makes each position once: another one here is what an older holder did not get committed, or a part of a
  // state that never became whole.
  if (isWhole(chain) && BigInt(epochOf(other.head.at)) >= BigInt(epoch)) throw new AgentError(OLDER);
  return { chain, keep, known, cutAt: from + known };
}

/** A whole state that came late must not replace what was sent after it. */
function isNewer(at: Position, epoch: string, last: Packs | undefined): boolean {
  if (last === undefined || !isWhole(last)) return true;
  const head = headOf(last);
  return BigInt(epoch) > BigInt(epochOf(head)) || comparePositions(at, head) > 0;
}

export function headOf(chain: Pick<Chain, 'packs'> | undefined): Position {
  return chain?.packs.at(-1)?.head.at ?? NOTHING;
}

/** Of the newest generation that is whole. */
export function lastWhole({ packs }: Pick<Chain, 'packs'>): Position {
  return packs.findLast(({ head }) => head.whole !== undefined)?.head.at ?? NOTHING;
}

export function isWhole(chain: Pick<Chain, 'packs'>): boolean {
  return lastWhole(chain) !== NOTHING;
}

const OLDER = {
  code: 'replica.older',
  exit: 'refused',
  message: 'a later holder of the role has written here',
} as const;
