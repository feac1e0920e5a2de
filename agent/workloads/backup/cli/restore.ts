import * as path from 'node:path';
import { isWithin } from '../../../base/config/values.ts';
import { AgentError } from '../../../base/errors.ts';
import { clock, files } from '../../../base/host.ts';
import { count } from '../../../base/plural.ts';
import { confirm } from '../../../base/terminal/confirm.ts';
import { firstFew } from '../../../base/terminal/table.ts';
import type { StatusDocument } from '../../../interface/api/view.ts';
import {
  askAgent,
  type Context,
  call,
  type Options,
  printResult,
  tell,
  withoutAnswer,
  type YesOptions,
} from '../../../interface/cli/context.ts';
import { obtainInfo } from '../../../interface/cli/info.ts';
import { readConfig } from '../../../interface/operations/config.ts';
import { readBackup } from '../file/archive.ts';
import { decrypterFor, type KeyOptions } from '../file/keys.ts';
import { PARTS } from '../manifest.ts';
import { showBackup } from '../operations.ts';
import { differences } from '../restore/differences.ts';
import { beginRestore, planRestore, type Site } from '../restore/operations.ts';
import { replacedFolder } from '../restore/order.ts';
import { prepareState } from '../restore/prepare.ts';
import { inBackupFolder } from '../work-folder.ts';
import { describe, summaryOf } from './summary.ts';
import { interruptible } from './work.ts';

const SWITCH_MS = 600_000;
const JOBS_WAIT = `No job starts until the home directories are back: run node-agent backup homes restore.
If you restore them another way, or not at all, run node-agent backup resume.`;

export async function backupVerify(
  context: Context,
  options: Options & KeyOptions,
  [name = '']: readonly string[],
): Promise<void> {
  const file = path.resolve(name);
  const key = await decrypterFor(file, options);
  const manifest = await interruptible(context, ({ folder, signal }) =>
    readBackup(file, folder, key, signal),
  );
  printResult(context, options, summaryOf(file, manifest), (it) => `${file} is intact\n${describe(it)}`);
}

export async function backupRestore(
  context: Context,
  options: YesOptions & KeyOptions & { readonly force?: boolean },
  [name = '']: readonly string[],
): Promise<void> {
  const { force = false, yes } = options;
  const file = path.resolve(name);
  const key = await decrypterFor(file, options);
  const { site, manifest, settings, signal } = await interruptible(context, async ({ folder, signal }) => {
    const manifest = await readBackup(file, folder, key, signal);
    const { name, lineage, keys } = manifest;
    const site = await call(context, planRestore, {
      name,
      lineage,
      force,
      kubernetes: manifest.kubernetes !== undefined,
    });
    await confirm(context, yes, {
      about: `${describe(summaryOf(file, manifest))}
${firstFew(Object.keys(site.nodes))} will become this cluster, with its key. Switch off its former machines first.${site.isUsed ? '\nRunning jobs end. The current accounts and queue are set aside.' : ''}`,
      command: 'the command again with',
    });
    const settings =
      (await files.readLimited(path.join(folder, PARTS.settings), 2 ** 24))?.bytes.toString() ?? '{}';
    await prepareState(context.paths, folder, manifest, site, signal);
    signal.throwIfAborted();
    await call(context, beginRestore, { work: path.basename(folder), genesis: site.genesis, keys, force });
    return { site, manifest, settings, signal };
  });
  if (!options.json) context.print('stderr', 'the nodes are switching; this continues if you disconnect\n');
  await awaitNodes(context, site, signal);
  tell(context, options, {
    done: `restored ${manifest.name} as of ${manifest.takenAt} on ${count(Object.keys(site.nodes).length, 'node')}`,
    note: [
      'The workloads are starting: node-agent status.',
      ...(manifest.servedHomes ? [JOBS_WAIT] : []),
      'If a former machine was stolen or evicted since, run node-agent key rotate.',
      ...(site.isUsed
        ? [`Each node keeps the replaced data in ${replacedFolder(context.paths, site)}.`]
        : []),
      ...(await compareSettings(context, settings)),
    ].join('\n'),
  });
}

/** @throws AgentError `restore.unfinished` */
async function awaitNodes(context: Context, { genesis, nodes }: Site, signal: AbortSignal): Promise<void> {
  let missing = Object.keys(nodes);
  for (const endMs = clock.monotonicMs() + SWITCH_MS; clock.monotonicMs() < endMs && !signal.aborted; ) {
    await clock.pause(1_000, signal);
    const status = await askAgent<StatusDocument>(context, '/v1/status').catch(withoutAnswer);
    if (status?.cluster.uuid !== genesis.uuid) continue;
    const view = await call(context, showBackup).catch(withoutAnswer);
    missing = missing.filter((name) => !view?.registered.includes(nodes[name] ?? ''));
    if (missing.length === 0) return;
  }
  throw new AgentError({
    code: 'restore.unfinished',
    exit: 'notRunning',
    message: `the restore continues, and still waits for ${firstFew(missing)}`,
    fix: 'run node-agent status there; reset a node that stays outside, and join it with a token',
  });
}

/** Local files belong to a machine, so they are compared, not overwritten. */
async function compareSettings(context: Context, before: string): Promise<string[]> {
  const { settings } = await obtainInfo(context);
  // This node may not have applied the restored settings of the cluster yet.
  const restored = Object.keys((await call(context, readConfig).catch(withoutAnswer))?.values ?? {});
  const differing = differences(JSON.parse(before), settings).filter(
    (name) => !restored.some((it) => isWithin(name, it)),
  );
  if (differing.length === 0) return [];
  const file = inBackupFolder(context.paths, PARTS.settings);
  await files.writeDurable(file, before, 0o600);
  return [`Settings that differ from those of the backup (${file}): ${differing.join(', ')}.`];
}
