import { isAnyUsed } from '../../runtime/contract/in-use.ts';
import { installed } from '../../runtime/contract/installed.ts';
import type { Service } from '../../runtime/contract/service.ts';
import type { Workload } from '../../runtime/contract/workload.ts';
import { collectBackup } from './collect.ts';
import { recordBackup, showBackup } from './operations.ts';
import { announceController, serveRestore } from './restore/announce.ts';
import { finishRestore } from './restore/finish.ts';
import { beginRestore, planRestore, type Restoring } from './restore/operations.ts';
import { stopEngines } from './restore/stop-engines.ts';
import { backupNotes, scheduleController } from './schedule.ts';
import { backupSecrets } from './secrets.ts';
import { serveStates } from './states.ts';

/** Encryption, transfers and restic run in commands, never in the agent. */
export function createBackupService(workloads: readonly Workload[]): Service<Restoring> {
  return {
    operations: [showBackup, backupSecrets, collectBackup, recordBackup, planRestore, beginRestore],
    beforeStart: (context) =>
      finishRestore(context, workloads, () => stopEngines(context, installed(workloads))),
    start(context): Restoring {
      const isUsed = (): Promise<boolean> => isAnyUsed(installed(workloads), context.paths);
      serveStates(context);
      serveRestore(context, isUsed);
      const { controller, announce } = announceController(context);
      return {
        isUsed,
        announce,
        controllers: [scheduleController(context), controller],
        notes: () => backupNotes(context),
      };
    },
  };
}
