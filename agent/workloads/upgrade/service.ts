import * as z from 'zod';
import { clock } from '../../base/host.ts';
import { createSlots } from '../../node/slots/slots.ts';
import type { Service, ServiceContext, ServiceHooks } from '../../runtime/contract/service.ts';
import { createCheck } from './check.ts';
import { createDriver } from './driver.ts';
import { createOwnPart } from './node/controller.ts';
import { realMachine } from './node/machine.ts';
import { offerBundles } from './node/transfer.ts';
import { imageNotes, upgradeNotes } from './notes.ts';
import { checkUpgrade, showUpgrade, startUpgrade, steerUpgrade, type UpgradeParts } from './operations.ts';
import { reportSchema, upgradeIn } from './record.ts';
import { defineQuestion } from './survey.ts';

/** Replaces the image of every node, in turns. */
export const upgradeService: Service<ServiceHooks & UpgradeParts> = {
  operations: [showUpgrade, checkUpgrade, startUpgrade, steerUpgrade],
  start: (context) => startUpgrades(context, realMachine),
};

export function startUpgrades(
  context: ServiceContext,
  machineOf: typeof realMachine,
): ServiceHooks & UpgradeParts {
  const slots = createSlots(context.paths);
  offerBundles(context, slots);
  const wake = defineQuestion(context, 'upgrade-news', z.boolean(), async (node): Promise<boolean> => {
    driver.wake(node);
    return true;
  });
  const own = createOwnPart(context, slots, () => wake(context.get('consensus')?.leader ?? ''), machineOf);
  const reportOf = defineQuestion(context, 'upgrade-report', reportSchema, own.report);
  const driver = createDriver(context, reportOf);
  return {
    reportOf,
    check: createCheck(context, slots),
    controllers: [own, driver],
    needsRoles: own.needsRoles,
    holdsBack: own.holdsBack,
    notes: () => [
      ...imageNotes(own.image(), clock.wallClock()),
      ...upgradeNotes(upgradeIn(context)?.upgrade, own.standing()),
    ],
  };
}
