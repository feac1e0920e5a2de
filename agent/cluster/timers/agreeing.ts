import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import { KEYS } from '../../base/records/keys.ts';
import type { View } from '../engine/controller.ts';
import { targetVoters } from '../etcd/target-voters.ts';
import type { EtcdClient } from '../etcd/types.ts';
import {
  type Agreement,
  type AgreementFacts,
  type AgreementStep,
  type Patience,
  planAgreement,
  type Report,
} from './agree.ts';

interface AgreeingDeps {
  readonly client: Pick<EtcdClient, 'put' | 'txn'>;
  readonly log: Log;
}

/** What a voter writes for the agreement; see `agree.ts`. */
interface Agreeing {
  /** Tell the leader's agent what this node needs. */
  report(view: View, self: string, own: Report): Promise<void>;
  /** As the agent beside the Raft leader. */
  lead(view: View, observation: Pick<AgreementFacts, 'self' | 'nowMs' | 'voters'>): Promise<void>;
  /** Another one leads. */
  follow(): void;
}

/** The same write again no sooner than this. */
const WRITES_APART_MS = 10_000;

export function createAgreeing({ client, log }: AgreeingDeps): Agreeing {
  let patience: Patience = {};
  let lastWrite = { mark: '', atMs: Number.NEGATIVE_INFINITY };

  const write = async (mark: string, act: () => Promise<unknown>): Promise<void> => {
    const nowMs = clock.monotonicMs();
    if (lastWrite.mark === mark && nowMs - lastWrite.atMs < WRITES_APART_MS) return;
    lastWrite = { mark, atMs: nowMs };
    // What the registry does not show is written again.
    await act().catch((error: unknown) => log.debug('no agreement on timers', { reason: String(error) }));
  };

  return {
    async report(view, self, own) {
      const known = view.get('registry')?.timers?.reports[self];
      const same = known?.need === own.need && known.runs === own.runs && known.fixed === own.fixed;
      if (same) return;
      const mark = `report ${own.need} ${own.runs} ${own.fixed}`;
      await write(mark, () => client.put(KEYS.timersOf(self), JSON.stringify(own)));
    },
    async lead(view, observation) {
      const planned = planAgreement({ ...factsOf(view, observation.self), ...observation, patience });
      patience = planned.patience;
      const { step } = planned;
      if (step.kind === 'none') return;
      await write(JSON.stringify(step), async () => {
        await carryOut(client, step);
        const about =
          step.kind === 'agree'
            ? { about: step.agreement.step, why: step.agreement.why }
            : { about: step.id, why: undefined };
        log.info('agreeing on timers', { step: step.kind, ...about });
      });
    },
    follow() {
      patience = {};
    },
  };
}

function factsOf(
  view: View,
  self: string,
): Pick<AgreementFacts, 'agreed' | 'turn' | 'reports' | 'isBusy' | 'isAlone' | 'nameOf'> {
  const { voters = [], learners = [] } = view.get('consensus') ?? {};
  const { agreed, turn, reports = {} } = view.get('registry')?.timers ?? {};
  const cards = view.get('cards') ?? [];
  const ownName = view.get('facts')?.settings.settings?.name;
  return {
    agreed,
    turn,
    reports: new Map(Object.entries(reports)),
    isAlone: cards.length === 0,
    isBusy:
      view.get('clusterKey')?.next !== undefined ||
      voters.length < targetVoters(cards.length + 1) ||
      // With two nodes, one stays a copy permanently.
      (cards.length === 1 && learners.length === 0) ||
      learners.some((id) => reports[id]?.runs === undefined),
    nameOf: (id) =>
      (id === self ? ownName : cards.find(({ card }) => card.id === id)?.card.name) ?? id.slice(0, 8),
  };
}

/** Each is refused when another leader's agent was first. */
async function carryOut(
  client: AgreeingDeps['client'],
  step: Exclude<AgreementStep, { kind: 'none' }>,
): Promise<void> {
  const key = KEYS.timersTurn;
  if (step.kind === 'agree') {
    await client.put(KEYS.agreedTimers, JSON.stringify(step.agreement satisfies Agreement));
  } else if (step.kind === 'give-turn') {
    const absent = { key, target: 'create', value: '0' } as const;
    await client.txn({ compare: [absent], success: [{ kind: 'put', key, value: step.id }] });
  } else {
    const same = { key, target: 'value', value: step.id } as const;
    await client.txn({ compare: [same], success: [{ kind: 'delete', key }] });
  }
}
