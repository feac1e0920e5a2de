import { isDeepStrictEqual } from 'node:util';
import type { Member } from '../engine/resources.ts';
import type { SerfMember } from './rpc/bodies.ts';

/** Somebody else is there. Pure. */
export function hasOthers(members: readonly Member[], self: string): boolean {
  return members.some(({ id, status }) => id !== self && status === 'alive');
}

/** Serf's list with the time since when each status is what it is, sorted by id. Pure. */
export function datedMembers(
  before: readonly Member[],
  now: readonly SerfMember[],
  nowMs: number,
): readonly Member[] {
  const known = new Map(before.map((member) => [member.id, member]));
  return now
    .map((member) => {
      const old = known.get(member.id);
      if (old === member) return old;
      const dated = { ...member, sinceMs: old?.status === member.status ? old.sinceMs : nowMs };
      // The same object lets readers see at once that nothing has changed.
      return old !== undefined && isDeepStrictEqual(old, dated) ? old : dated;
    })
    .sort((a, b) => (a.id < b.id ? -1 : 1));
}
