import { rank } from '../contract/rank.ts';

export interface Candidates {
  readonly role: string;
  readonly me: string;
  readonly voters: readonly string[];
  /** Ids that Serf sees alive; ourselves need not be among them. */
  readonly alive: readonly string[];
  /** Who held the role last, as far as is known: it gave the role back, or is probably dead. */
  readonly former?: string | undefined;
}

/** Between two voters: long enough for the first one's transaction to be seen. */
const VOTER_STEP_MS = 150;
/** All voters have had their turn. */
const OTHERS_FROM_MS = 2_000;
const OTHERS_STEP_MS = 50;
const LONGEST_MS = 5_000;
/** After every rank, which is hexadecimal. */
const LAST = 'last';

/**
 * The delay before taking a free role, in ms: the living voters first, each role in another order and its former
 * holder at their end, then the others, so that two hundred nodes do not try at once. Only a courtesy: etcd decides
 * the winner. Pure.
 */
export function turnMs({ role, me, voters, alive, former }: Candidates): number {
  const rankOf = (id: string) => (id === former ? LAST : rank(role, id));
  /** Each pass of each node asks, so the count ends where it no longer matters. */
  const after = (fromMs: number, stepMs: number, rivals: readonly string[]): number => {
    const own = rankOf(me);
    let ms = fromMs;
    for (const id of rivals) {
      if (rankOf(id) < own) ms += stepMs;
      if (ms >= LONGEST_MS) return LONGEST_MS;
    }
    return ms;
  };
  const voting = voters.filter((id) => id === me || alive.includes(id));
  if (voters.includes(me)) return after(0, VOTER_STEP_MS, voting);
  const others = alive.filter((id) => !voters.includes(id));
  return after(voting.every((id) => id === former) ? 0 : OTHERS_FROM_MS, OTHERS_STEP_MS, others);
}

/**
 * How much longer a node holds back that holds a role which this one should be apart from: until every other node has had
 * its turn. Where there is no other node, both are here. Pure.
 */
export function apartMs(
  me: string,
  apart: readonly string[],
  holders: readonly { readonly role: string; readonly id: string }[],
): number {
  return holders.some(({ role, id }) => id === me && apart.includes(role)) ? LONGEST_MS + OTHERS_FROM_MS : 0;
}
