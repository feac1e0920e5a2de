import { aliveIn } from '../discovery/call-node.ts';
import type { View } from '../engine/controller.ts';

/** When consensus looks at its cluster. Each look asks the voters, so a calm node relies on notifications. */

/** For what notifies nobody: an etcd that has ended on a living node, and a leader with an older agent. */
export const CALM_MS = 10_000;
/** A new node changes cards, gossip and mesh a dozen times: that must not query the voters each time. */
const REST_MS = 4_000;
export const SOON_MS = 500;
/** What a step has set off, such as the start of etcd, takes no longer on most machines. */
const UNDER_WAY_MS = 3_000;
const CLOSELY_MS = 100;
/** Of its time, a slow machine spends at most this share on close looks. */
const SHARE = 0.25;
/** With more nodes than this, one more changes nothing for the voters. */
const MOST_COUNTED = 8;

interface Pass {
  /** Nothing is under way that the next look would carry on. */
  readonly isCalm: boolean;
  /** Since this node last took a step; 0 if it was in this pass. */
  readonly sinceStepMs: number;
  readonly tookMs: number;
}

/** Pure. */
export function paceOf({ isCalm, sinceStepMs, tookMs }: Pass): { againMs: number; restMs: number } {
  if (sinceStepMs === 0) return { againMs: 0, restMs: 0 };
  if (isCalm) return { againMs: CALM_MS, restMs: REST_MS };
  const closelyMs = Math.min(SOON_MS, Math.max(CLOSELY_MS, Math.ceil(tookMs / SHARE)));
  return { againMs: sinceStepMs < UNDER_WAY_MS ? closelyMs : SOON_MS, restMs: 0 };
}

/** What ends the rest of a calm node: news of the members, and nodes that the voters depend on. Pure. */
export function newsIn({ get }: Pick<View, 'get'>): string {
  const { voters = [], learners = [] } = get('consensus') ?? {};
  const alive = aliveIn(get('gossip'));
  const missing = [...voters, ...learners].filter((id) => !alive.has(id));
  const registry = get('registry');
  const registered = Math.min(registry?.nodes.length ?? 0, MOST_COUNTED);
  return [registry?.membersStamp, registry?.evicted.length, registered, get('timers')?.etcd, missing].join();
}
