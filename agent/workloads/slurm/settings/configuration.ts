import * as path from 'node:path';
import { isExpected } from '../../../base/errors.ts';
import { clock, embeddedScript, files, network } from '../../../base/host.ts';
import { readRecord } from '../../../base/own-record.ts';
import type { FoundCondition } from '../../../cluster/engine/controller.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { clusterNameOf } from '../cluster-name.ts';
import { CGROUP_CONF, GPUS_FILE, JOB_LOGINS, JOB_SCRATCH, PRIVACY, renderSlurmConf } from '../config.ts';
import { CONTROLLER } from '../node.ts';
import { configFile, configFolder, slurm } from '../programs.ts';
import { RECEIPT_BYTES, RECEIPTS } from '../receipts/receipt.ts';
import { AGAIN } from '../submission.ts';
import { accountingWish, agreeOnNumber, databaseAnswers, startable } from './accounting.ts';
import {
  type Additions,
  additionsSchema,
  NOTHING,
  type Refused,
  selectionsIn,
  sift,
  withUsed,
  wordsFor,
} from './additions.ts';
import { writeLiveFiles } from './live-files.ts';
import { mailWish } from './mail.ts';
import { misunderstood, reconfigure } from './reconfigure.ts';

const CLI_FILTER = 'workloads/slurm/cli_filter.lua.in';
const RECEIPT = 'workloads/slurm/receipts/receipt.lua.in';
const SCRATCH = 'workloads/slurm/job-scratch.sh';
/** Beside the state of slurmctld, so that it follows the controller. */
const TAKEN = 'settings.json';
const TAKEN_BYTES = 256 * 1024;

interface Start {
  /** Partitions take jobs, and start none. */
  readonly closed: boolean;
  readonly firstJob: number | undefined;
  /** The scheduler does not run at all. */
  readonly isFrozen?: boolean;
}

/** slurm.conf on the node that holds the controller. An operator's mistake never keeps the queue from running. */
export interface Configuration {
  /**
   * Before slurmctld starts: with those settings alone that a slurmctld has taken before.
   *
   * @param patience with it, wait for slurmdbd if that is needed
   */
  write(context: RoleContext, start: Start, patience?: AbortSignal): Promise<void>;
  /** Apply the current settings to the running slurmctld, and leave out what it refuses. */
  follow(context: RoleContext): Promise<void>;
  /** SLURM looks which nodes have the label of a partition only when the partition changes. @param seen nodes with labels */
  followLabels(context: RoleContext, seen: string): Promise<void>;
  /** Memory of a job that asks for none, in MiB for each processor; in force with the next change. */
  setMemory(perProcessor: number): void;
  conditions(): readonly FoundCondition[];
  /** When slurmctld was last given settings to try, in ms since the epoch; 0 for never. */
  triedAtMs(): number;
}

export function createConfiguration(stateFolder: (context: RoleContext) => string): Configuration {
  let start: Start = { closed: false, firstJob: undefined };
  let taken = NOTHING;
  let refused: readonly Refused[] = [];
  /** The wish that was judged last. */
  let judged: Additions | undefined;
  let memory: number | undefined;
  let labelled = '';
  let adoptsLogins = false;
  let triedAtMs = 0;

  const fileOf = (context: RoleContext) => path.join(stateFolder(context), TAKEN);
  const render = (context: RoleContext, additions: Additions) =>
    renderSlurmConf({
      ...start,
      ...additions,
      memory,
      adoptsLogins,
      isPrivate: files.markOf(PRIVACY) !== undefined,
      cluster: clusterNameOf(context),
      hostName: network.hostname(),
      address: context.address ?? '',
      stateFolder: stateFolder(context),
    });

  return {
    async write(context, next, patience) {
      start = next;
      adoptsLogins = (await files.look(JOB_LOGINS)) !== undefined;
      const { paths } = context;
      const folder = configFolder(paths);
      await files.needFolder(folder, 0o750);
      await files.writeVolatile(path.join(folder, 'cli_filter.lua'), cliFilter(), 0o640);
      await files.writeVolatile(path.join(folder, JOB_SCRATCH), embeddedScript(SCRATCH), 0o640);
      await files.writeVolatile(path.join(folder, 'cgroup.conf'), CGROUP_CONF, 0o640);
      // Every slurmd gets this line, and reads the file of its own machine.
      const gres = `Include ${path.join(folder, GPUS_FILE)}\n`;
      await files.writeVolatile(path.join(folder, 'gres.conf'), gres, 0o640);
      const record = (await readRecord(fileOf(context), TAKEN_BYTES, additionsSchema)) ?? NOTHING;
      const before = await startable(record, stateFolder(context), () => databaseAnswers(context, patience));
      await writeLiveFiles(folder, settingsOf(context));
      if (accountingWish(context, before).length > 0)
        await agreeOnNumber(clusterNameOf(context), stateFolder(context));
      // This node may have another version of SLURM than the last holder.
      ({ taken } = await sift(before, (some) => misunderstood(paths, render(context, some))));
      [refused, judged] = [[], undefined];
      await files.writeVolatile(configFile(paths), render(context, taken), 0o640);
    },
    async follow(context) {
      const { partitions, extra: lines } = settingsOf(context)?.workloads[CONTROLLER] ?? NOTHING;
      const accounting = accountingWish(context, taken);
      const extra = [...accounting, ...mailWish(settingsOf(context)), ...lines];
      await writeLiveFiles(configFolder(context.paths), settingsOf(context));
      if (isSame({ partitions, extra }, taken)) {
        refused = [];
        return;
      }
      const used = await slurm(['squeue', '--all', '--noheader', '--format=%P'], {
        config: configFile(context.paths),
      });
      if (used === undefined) return;
      const wanted = withUsed({ partitions, extra }, taken, new Set(used.split(/[\n,]/)));
      if (isSame(wanted, taken) || isSame(wanted, judged)) return;
      if (accounting.length > 0) await agreeOnNumber(clusterNameOf(context), stateFolder(context));
      try {
        ({ taken, refused } = await sift(wanted, (some) =>
          reconfigure(context.paths, render(context, some)),
        ));
        judged = wanted;
        await files.writeDurable(fileOf(context), JSON.stringify(taken), 0o640);
      } catch (error) {
        // What slurmctld has is in force; the next look tries again.
        if (!isExpected(error, 'slurm.not-reconfigured', 'program.timeout')) throw error;
      }
      triedAtMs = clock.wallClock().getTime();
    },
    async followLabels(context, seen) {
      if (seen === labelled) return;
      const config = configFile(context.paths);
      for (const [name, nodes] of selectionsIn(taken)) {
        await slurm(['scontrol', 'update', `partitionname=${name}`, `nodes=${nodes}`], { config });
      }
      labelled = seen;
    },
    setMemory(perProcessor) {
      memory = perProcessor;
    },
    conditions: () => refused.map(conditionOf),
    triedAtMs: () => triedAtMs,
  };
}

function cliFilter(): string {
  const receipt = embeddedScript(RECEIPT)
    .replace('@FOLDER@', RECEIPTS)
    .replace('@BYTES@', String(RECEIPT_BYTES))
    .replace('@AGAIN@', AGAIN);
  return `${embeddedScript(CLI_FILTER)}\n${receipt}`;
}

function isSame(one: Additions, other: Additions | undefined): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

function settingsOf({ view }: RoleContext) {
  return view.get('facts')?.settings.settings;
}

function conditionOf({ addition, reason }: Refused): FoundCondition {
  return {
    code: 'slurm.setting-refused',
    state: 'misconfigured',
    summary: `ignoring a setting that SLURM rejects: ${wordsFor(addition)}`,
    evidence: reason,
    endedBy: `correct workloads.${CONTROLLER}; node-agent config show --origin says where it is set`,
  };
}
