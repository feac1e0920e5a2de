import { clock } from '../../base/host.ts';
import type { Log } from '../../base/log.ts';
import type { Paths } from '../../base/paths.ts';
import type { Controller, Outcome, View } from '../engine/controller.ts';
import type { Timers } from '../engine/resources.ts';
import { selfIn } from '../engine/self.ts';
import type { EtcdClient } from '../etcd/types.ts';
import { mayStop } from './agree.ts';
import { createAgreeing } from './agreeing.ts';
import { lateOf, type Need, nextNeed, wordsFor } from './choose.ts';
import { createProbe } from './probe.ts';
import { createRemembered } from './remembered.ts';
import { fixedStep, timersOf } from './resource.ts';

interface TimersDeps {
  /** Of the whole cluster, see `createClusterClient`. */
  readonly client: Pick<EtcdClient, 'put' | 'txn' | 'status'>;
  readonly paths: Paths;
  readonly log: Log;
}

const LOOK_MS = 5_000;
/** How old the measurements may be that others see. */
const SHOWN_MS = 60_000;

/** Measures this machine, and agrees on one step with the cluster; see `agree.ts`. */
export function createTimers({ client, paths, log }: TimersDeps): Controller {
  const remembered = createRemembered(paths.state, log);
  const agreeing = createAgreeing({ client, log });
  let probe: ReturnType<typeof createProbe> | undefined;
  let need: Need | undefined;
  let lostSinceMs: number | undefined;
  let last: Timers | undefined;
  let shownMs = Number.NEGATIVE_INFINITY;

  /** What others see. */
  const show = async (next: Timers, nowMs: number): Promise<Timers> => {
    const isDue = nowMs - shownMs >= SHOWN_MS;
    const timers = steadied(last, next, isDue);
    if (isDue) shownMs = nowMs;
    if (timers.step !== last?.step || timers.etcd !== last.etcd) {
      log.info('timers', { step: timers.step, etcd: timers.etcd, source: timers.source, why: timers.why });
      await remembered.set(timers);
    }
    last = timers;
    return timers;
  };

  return {
    name: 'timers',
    inputs: ['facts', 'clusterKey', 'consensus', 'registry'],
    outputs: ['timers'],
    async reconcile(view: View): Promise<Outcome> {
      const found = selfIn(view);
      if (found === undefined) return {};
      const { identity, settings } = found;
      probe ??= createProbe(client, paths.state);
      const before = await remembered.get();
      const self = identity.id;
      const nowMs = clock.monotonicMs();
      await probe.look(view, self, nowMs);
      const consensus = view.get('consensus');
      const { place = 'none', runsEtcd = false, voters = [], quorum = false } = consensus ?? {};
      const answers = probe.answersOf(voters);
      const lateness = probe.lateness(voters.filter((id) => id !== self));
      const fixed = fixedStep(settings);
      need = nextNeed(need, lateness && lateOf(lateness), nowMs);
      lostSinceMs = consensus?.genesis === undefined || quorum ? undefined : (lostSinceMs ?? nowMs);
      const { agreed, turn } = view.get('registry')?.timers ?? {};
      const why = lateness === undefined ? 'not enough measurements yet' : wordsFor(lateness);
      const next = timersOf({
        ...{ self, settings, agreed, turn, lateness, place, runsEtcd },
        need: fixed ?? need.step,
        needWhy: why,
        maySpare: mayStop(answers, self),
        lostForMs: lostSinceMs === undefined ? undefined : nowMs - lostSinceMs,
        etcd: before?.etcd,
        remembered: before?.step,
      });
      const timers = await show(next, nowMs);
      const votes = place === 'voter' || place === 'learner';
      if (quorum && votes && lateness !== undefined) {
        const isFixed = fixed === undefined ? {} : { fixed: true };
        await agreeing.report(view, self, { need: timers.need, runs: consensus?.timers, ...isFixed, why });
        if (consensus?.leader === self) await agreeing.lead(view, { self, nowMs, voters: answers });
        else agreeing.follow();
      }
      return { outputs: { timers }, againMs: LOOK_MS, restMs: 1_000 };
    },
    close: async () => probe?.close(),
  };
}

/** Measurements differ with each look: they are news only together with something that follows from them. Pure. */
function steadied(before: Timers | undefined, next: Timers, isDue: boolean): Timers {
  if (before?.lateness === undefined || isDue) return next;
  const fields = ['step', 'source', 'etcd', 'turn', 'need', 'leaseSeconds', 'graceSeconds'] as const;
  const same = fields.every((field) => before[field] === next[field]);
  const why = next.source === 'own' ? before.why : next.why;
  return same ? { ...next, why, lateness: before.lateness } : next;
}
