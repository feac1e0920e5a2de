import { isDeepStrictEqual } from 'node:util';
import type { Member } from '../engine/resources.ts';
import { datedMembers } from './members.ts';
import type { SerfClient } from './rpc/client.ts';

/** Our copy of Serf's list of members. A change costs a question about those whom it concerns. */
interface MemberList {
  /** Sorted by id; the same list while nothing changes. */
  now(): readonly Member[];
  /** An event has named it. Events are up to three seconds old, so the next refresh asks how it is now. */
  note(id: string): void;
  /** The next refresh asks for all. */
  markStale(): void;
  /** @throws AgentError of the RPC; the list is stale then */
  refresh(serf: Pick<SerfClient, 'members' | 'membersNamed'>, self: string, nowMs: number): Promise<void>;
}

/** No event tells that a member is leaving, and Serf drops events silently when 512 wait: the list is the truth. */
const MEMBERS_MS = 60_000;
/** With events of more members than these, some may have been dropped. */
const MOST_NAMED = 32;
/** A question shows whether Serf still answers. */
const ASK_MS = 5_000;

export function createMemberList(): MemberList {
  let members: readonly Member[] = [];
  let [wholeMs, askedMs] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
  const named = new Set<string>();
  const markStale = () => {
    wholeMs = Number.NEGATIVE_INFINITY;
  };
  return {
    now: () => members,
    note: (id) => void named.add(id),
    markStale,
    async refresh(serf, self, nowMs) {
      const isWhole = named.size > MOST_NAMED || nowMs - wholeMs >= MEMBERS_MS;
      if (!isWhole && named.size === 0 && nowMs - askedMs < ASK_MS) return;
      // Before the request: changes during the answer must trigger another one.
      const names = named.size === 0 ? [self] : [...named];
      named.clear();
      askedMs = nowMs;
      if (isWhole) wholeMs = nowMs;
      const found = await (isWhole ? serf.members() : serf.membersNamed(names));
      const others = isWhole ? [] : members.filter(({ id }) => !names.includes(id));
      const next = datedMembers(members, [...others, ...found], nowMs);
      if (!isDeepStrictEqual(next, members)) members = next;
    },
  };
}
