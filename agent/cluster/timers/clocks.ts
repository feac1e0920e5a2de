import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import type { Controller, FoundCondition } from '../engine/controller.ts';
import type { EtcdClient } from '../etcd/types.ts';

/** Enough to be no passing state: chrony steps a clock within seconds. */
const APART_MS = 60_000;
/** Below the 20 s for which SLURM's launch credentials are valid. */
const AGREE_MS = 10_000;
const LOOK_MS = 60_000;
/** Until there is a cluster, and until a clock that is wrong was set. */
const SOON_MS = 15_000;

/** The clock of one voter. */
interface VoterClock {
  /** Its time minus this machine's. */
  readonly aheadMs: number;
  readonly leads: boolean;
}

/** Compares the clock of this machine with the voters', which send theirs with each answer. */
export function createClocks(client: Pick<EtcdClient, 'status'>): Controller {
  let clockAgrees: boolean | undefined;
  const clockOf = async (endpoint: string): Promise<VoterClock | undefined> => {
    const askedMs = clock.monotonicMs();
    const status = await client.status(endpoint).catch((error: unknown) => expected(error, 'etcd.'));
    if (status?.clockMs === undefined) return undefined;
    // It was read at some moment of the call, and lacks its milliseconds: only a certain difference counts.
    const least = status.clockMs - clock.wallClock().getTime();
    const most = least + 1_000 + clock.monotonicMs() - askedMs;
    return { aheadMs: Math.max(least, Math.min(0, most)), leads: status.leader === status.memberId };
  };
  return {
    name: 'clocks',
    inputs: [],
    outputs: ['clockAgrees'],
    async reconcile(view) {
      const { endpoints = [] } = view.get('consensus') ?? {};
      const seen = (await Promise.all(endpoints.map(clockOf))).filter((it) => it !== undefined);
      if (seen.length > endpoints.length / 2) clockAgrees = agreesWith(seen);
      const conditions = conditionsFrom(
        seen.map(({ aheadMs }) => aheadMs),
        clock.wallClock().getTime(),
      );
      return {
        outputs: clockAgrees === undefined ? {} : { clockAgrees },
        conditions,
        againMs: seen.length > 0 && clockAgrees && conditions.length === 0 ? LOOK_MS : SOON_MS,
      };
    },
  };
}

/**
 * Whether this machine has the cluster's time: that of the most voters, then the leader's, then the latest. All nodes
 * choose the same one. Pure.
 */
export function agreesWith(voters: readonly VoterClock[]): boolean {
  const support = ({ aheadMs }: VoterClock) =>
    voters.filter((other) => Math.abs(other.aheadMs - aheadMs) < AGREE_MS).length;
  const [chosen] = voters.toSorted(
    (a, b) => support(b) - support(a) || Number(b.leads) - Number(a.leads) || b.aheadMs - a.aheadMs,
  );
  return chosen !== undefined && Math.abs(chosen.aheadMs) < AGREE_MS;
}

/**
 * The majority of the voters' clocks counts as right. A voter does not report one other that differs from it. Pure.
 *
 * @param aheadMs each voter's clock minus this machine's; a voter includes itself
 * @param nowMs this machine's clock
 */
export function conditionsFrom(aheadMs: readonly number[], nowMs: number): FoundCondition[] {
  const sorted = aheadMs.toSorted((a, b) => Math.abs(a) - Math.abs(b));
  const most = sorted[Math.floor((sorted.length - 1) / 2)] ?? 0;
  if (Math.abs(most) < APART_MS) return [];
  const timeAt = (ms: number) => new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z');
  return [
    {
      code: 'clock.differs',
      state: 'misconfigured',
      summary: `this machine's clock is ${most > 0 ? 'behind' : 'ahead of'} the cluster's; SLURM jobs can fail here until they agree`,
      evidence: `${timeAt(nowMs)} here, ${timeAt(nowMs + most)} there`,
      endedBy:
        'wait a few minutes for chrony, then see sudo chronyc sources. In a container or on an adopted ' +
        'machine, give the host and the cluster the same time server (setting time.servers)',
    },
  ];
}
