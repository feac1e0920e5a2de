import * as path from 'node:path';
import { parsePlace } from '../../../base/config/backup.ts';
import { AgentError } from '../../../base/errors.ts';
import { fileStream, files } from '../../../base/host.ts';
import {
  type Context,
  call,
  type Options,
  printResult,
  withoutAnswer,
} from '../../../interface/cli/context.ts';
import { takeSnapshot } from '../../../interface/operations/recovery.ts';
import { needRoom } from '../../../runtime/contract/disk-space.ts';
import { notNow } from '../../../runtime/contract/preconditions.ts';
import { listKubeSnapshots, takeKubeSnapshot } from '../../k3s/operations.ts';
import { heldTokens } from '../../k3s/snapshots/keeper.ts';
import { collectBackup } from '../collect.ts';
import { writeBackup } from '../file/archive.ts';
import { encrypterFor, type KeyOptions } from '../file/keys.ts';
import { type Manifest, PARTS } from '../manifest.ts';
import { type BackupView, recordBackup, showBackup } from '../operations.ts';
import { backupSecrets } from '../secrets.ts';
import { backupName, expired, openTarget } from '../target.ts';
import { describe, summaryOf } from './summary.ts';
import { exists, interruptible, reportingFailure, unset, type Work } from './work.ts';

export async function backupCreate(
  context: Context,
  options: Options & KeyOptions,
  [name = '']: readonly string[],
): Promise<void> {
  const file = path.resolve(name);
  if ((await files.look(file)) !== undefined) throw exists(file);
  const view = await call(context, showBackup);
  // They exist before the first backup, so that this one also opens later backups of the home directories.
  await call(context, backupSecrets, {});
  const lock = await encrypterFor(options, view.settings.recipients);
  const saved = await interruptible(context, async (work) => {
    const manifest = await collect(context, view, work);
    return {
      ...summaryOf(file, manifest),
      bytes: await writeBackup(file, work.folder, manifest, lock, work.signal),
    };
  });
  // The file is good even if the quorum is lost now.
  await call(context, recordBackup, { job: 'backup', place: `${view.node}:${file}` }).catch(withoutAnswer);
  printResult(
    context,
    options,
    saved,
    (it) =>
      `saved ${file} (${it.bytes} bytes)\n${describe(it)}\nCopy it off the cluster. It does not contain the home directories.`,
  );
}

/** What the schedule runs. */
export async function backupRun(context: Context, options: Options): Promise<void> {
  const view = await call(context, showBackup);
  const { to, recipients, keep } = view.settings;
  const place = parsePlace(to);
  if (place === undefined) throw unset('backup.to');
  if (recipients.length === 0) throw unset('backup.recipients');
  const run = async (work: Work): Promise<void> => {
    const secrets = await call(context, backupSecrets, {});
    const target = await openTarget(place, work.folder, secrets, work.signal);
    const before = await target.list();
    const manifest = await collect(context, view, work);
    const name = backupName(view.cluster, secrets.series, manifest.takenAt);
    const local = path.join(work.folder, name);
    const bytes = await writeBackup(
      local,
      work.folder,
      manifest,
      await encrypterFor({}, recipients),
      work.signal,
    );
    await target.put(local, name);
    const file = `${place.host ?? view.node}:${path.join(place.folder, name)}`;
    await call(context, recordBackup, { job: 'backup', place: file, to, failure: manifest.warnings[0] });
    await target.remove(expired(before, name, keep));
    printResult(
      context,
      options,
      { ...summaryOf(file, manifest), bytes },
      (it) => `saved ${file} (${bytes} bytes)\n${describe(it)}`,
    );
  };
  await reportingFailure(context, 'backup', () => interruptible(context, run));
}

/** etcd comes after the queue, so that it has the account of every job. */
async function collect(
  context: Context,
  { kubernetes }: BackupView,
  { folder, signal }: Work,
): Promise<Manifest> {
  await needRoom(folder);
  const manifest = await call(context, collectBackup, { work: path.basename(folder) });
  signal.throwIfAborted();
  await fileStream.copyDurable((await call(context, takeSnapshot, {})).file, path.join(folder, PARTS.etcd));
  if (kubernetes === undefined) return manifest;
  const warnings: string[] = [];
  const snapshot = await call(context, takeKubeSnapshot, {}).catch(async (error: unknown) => {
    const newest = (await call(context, listKubeSnapshots)).snapshots.at(-1);
    if (!(error instanceof AgentError) || error.code === 'k3s.no-keeper' || newest === undefined) throw error;
    warnings.push(`Kubernetes did not answer; its snapshot is from ${newest.takenAt}`);
    return newest;
  });
  await fileStream.copyDurable(snapshot.file, path.join(folder, PARTS.kubernetes));
  const tokens = await heldTokens(context.paths, kubernetes);
  if (tokens === undefined) throw notNow('this node has no token for the Kubernetes snapshot');
  return { ...manifest, kubernetes: tokens, warnings };
}
