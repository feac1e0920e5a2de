/** Runs the {@link Participant} of this node, and reports on it. */

import { clock } from '../../../base/host.ts';
import type { Controller, View } from '../../../cluster/engine/controller.ts';
import { selfIn } from '../../../cluster/engine/self.ts';
import { type RunningImage, runningImage } from '../../../node/slots/running-image.ts';
import { type Slots, STEP_MS } from '../../../node/slots/slots.ts';
import type { ServiceContext } from '../../../runtime/contract/service.ts';
import { recordIn } from '../../home/move.ts';
import { findServer, nodesIn } from '../../home/plan.ts';
import { isServerReady } from '../../k3s/seats.ts';
import { servesStorage } from '../../storage/restart.ts';
import { type Report, upgradeIn } from '../record.ts';
import { isInQuorum } from './gate.ts';
import { readJournal } from './journal.ts';
import type { realMachine } from './machine.ts';
import { type Machine, Participant, type Standing } from './participant.ts';

interface OwnPart extends Controller {
  image(): RunningImage | undefined;
  standing(): Standing;
  holdsBack(): boolean;
  needsRoles(): boolean;
  report(): Promise<Report>;
}

/** The other steps end only by a change of the record. */
const AGAIN_MS: Partial<Record<Report['step'], number>> = {
  ...{ staging: 5_000, blocked: 60_000, staged: 60_000 },
  ...{ draining: 5_000, drained: 20_000, restarting: 5_000, trial: 2_000 },
};

/** @param wakeDriver never throws */
export function createOwnPart(
  context: ServiceContext,
  slots: Slots,
  wakeDriver: () => Promise<unknown>,
  machineOf: typeof realMachine,
): OwnPart {
  const stop = new AbortController();
  let image: RunningImage | undefined;
  let machine: Machine | undefined;
  let participant: Participant | undefined;
  let dueMs = 0;
  const standing = (): Standing => participant?.standing ?? { step: 'unchanged' };
  return {
    name: 'upgrade',
    inputs: ['facts', 'registry'],
    outputs: [],
    timeoutMs: 4 * STEP_MS,
    image: () => image,
    standing,
    needsRoles: () => participant?.needsRoles ?? false,
    holdsBack: () => participant?.holdsBack ?? false,
    async report() {
      const isBusy = standing().step === 'staged' && (await machine?.hasJobs()) === true;
      const me = selfIn(context)?.identity.id;
      return {
        ...{ ...standing(), isBusy, image: image?.build ?? 'unknown' },
        isHealthy: isInQuorum(context) && !['restarting', 'trial'].includes(standing().step),
        servesHomes: homeServerIn(context) === me,
        servesStorage: servesStorage(context),
        servesKubernetes: isServerReady(context),
      };
    },
    close: async () => stop.abort(),
    async reconcile(view) {
      image ??= await runningImage(context.paths);
      const me = selfIn(view)?.identity.id;
      if (me === undefined) return {};
      machine ??= machineOf(context, slots, image, me, stop.signal);
      participant ??= new Participant(machine, await readJournal(context.paths));
      const [current, before] = [upgradeIn(view), standing()];
      if (current?.revision !== before.revision || clock.monotonicMs() >= dueMs) {
        await participant.pass(current);
        const { step, detail, run } = standing();
        dueMs = clock.monotonicMs() + (AGAIN_MS[step] ?? Number.POSITIVE_INFINITY);
        if (step !== before.step || detail !== before.detail)
          context.log.info(`upgrade: ${step}`, { detail });
        // After an upgrade the driver sleeps, until a latecomer is ready.
        const isNews =
          current?.upgrade.state === 'done'
            ? ['staged', 'failed'].includes(step)
            : step !== before.step || run !== before.run;
        if (current !== undefined && isNews) await wakeDriver();
      }
      return Number.isFinite(dueMs) ? { againMs: Math.max(1, dueMs - clock.monotonicMs()) } : {};
    },
  };
}

/** Its id. */
export function homeServerIn({ get }: Pick<View, 'get'>): string | undefined {
  const { record } = recordIn(get('registry'));
  const configured = get('facts')?.settings.settings?.workloads.home.server ?? '';
  if (record === undefined || (configured === '' && record.chosen === undefined)) return undefined;
  const found = findServer(configured, record, nodesIn(get('registry')));
  return 'id' in found ? found.id : undefined;
}
