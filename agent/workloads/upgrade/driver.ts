/**
 * The agent beside the Raft leader gives the turns. It needs no memory, and each write compares the record's revision: so
 * another agent can continue at any moment.
 */
import { isDeepStrictEqual } from 'node:util';
import { expected } from '../../base/errors.ts';
import { clock } from '../../base/host.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { Controller } from '../../cluster/engine/controller.ts';
import { createKeep } from '../../cluster/registry/keep.ts';
import { UPGRADE } from '../../cluster/registry/planned-absence.ts';
import type { ServiceContext } from '../../runtime/contract/service.ts';
import { planOrder } from './order.ts';
import { type Report, titleOf, type Upgrade, upgradeIn } from './record.ts';
import { type Question, surveyCluster } from './survey.ts';

interface Driver extends Controller {
  /** The report of this node has changed. */
  wake(node: string): void;
}

const LOOK_MS = 10_000;
/** Of the report of a node that neither votes nor has a turn. */
const FRESH_MS = 60_000;
/**
 * Between two looks, for each node: a look asks the voters and all nodes in turn, and what it writes wakes every node. So
 * the news of many nodes becomes one look, at most 2 s later.
 */
const [APART_MS, MOST_APART_MS] = [5, 2_000];

export function createDriver(context: ServiceContext, reportOf: Question<Report>): Driver {
  const known = new Map<string, { readonly report: Report; readonly atMs: number }>();
  let isWoken = false;
  let nudge = (): void => {};
  let nextLookMs = Number.NEGATIVE_INFINITY;

  const recent = (upgrade: Upgrade): Question<Report> => {
    const decisive = [
      ...upgrade.draining,
      ...upgrade.restarting,
      ...(context.get('consensus')?.voters ?? []),
    ];
    return async (id) => {
      const [last, atMs] = [known.get(id), clock.monotonicMs()];
      if (last?.report.run === upgrade.run && atMs - last.atMs < FRESH_MS && !decisive.includes(id))
        return last.report;
      known.delete(id);
      const report = await reportOf(id);
      if (report !== undefined) known.set(id, { report, atMs });
      return report;
    };
  };

  return {
    name: 'upgrade-order',
    inputs: ['registry'],
    outputs: [],
    timeoutMs: 600_000,
    wake(node) {
      known.delete(node);
      isWoken = true;
      nudge();
    },
    async reconcile(view, signal) {
      nudge = view.nudge;
      const earlyMs = nextLookMs - clock.monotonicMs();
      if (earlyMs > 0) await clock.pause(earlyMs, signal);
      const current = upgradeIn(view);
      if (current === undefined) return {};
      const { upgrade, revision } = current;
      if (upgrade.state !== 'running' && upgrade.restarting.length === 0 && !isWoken) return {};
      isWoken = false;
      if (view.get('consensus')?.leader !== ownCardOf(view)?.id) return { againMs: LOOK_MS };
      const cluster = await surveyCluster(context, recent(upgrade));
      nextLookMs = clock.monotonicMs() + Math.min(MOST_APART_MS, cluster.nodes.length * APART_MS);
      const { next } = planOrder(current, cluster);
      const isWritten =
        !isDeepStrictEqual(next, upgrade) &&
        (await createKeep(context.etcd)(UPGRADE, next, revision).catch((error) => expected(error, 'etcd.')));
      if (isWritten && next.state !== upgrade.state)
        context.log.info(`the ${titleOf(next)} is ${next.state}`, { reason: next.reason });
      return { againMs: LOOK_MS, restMs: LOOK_MS };
    },
  };
}
