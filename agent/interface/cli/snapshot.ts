import * as path from 'node:path';
import type * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { fileStream, files } from '../../base/host.ts';
import { table } from '../../base/terminal/table.ts';
import type { snapshotFile } from '../../cluster/consensus/snapshots.ts';
import type { emptyRequest, Operation } from '../../runtime/contract/operation.ts';
import { type snapshotList as listSchema, listSnapshots, takeSnapshot } from '../operations/recovery.ts';
import { type Context, call, type Options, printResult } from './context.ts';
import { warnOfGit } from './out-of-git.ts';

/** Of which database, and how people call it. */
export interface Source {
  readonly take: Operation<never, typeof emptyRequest, typeof snapshotFile>;
  readonly list: Operation<never, z.ZodUndefined, typeof listSchema>;
  /** `the cluster's data`. */
  readonly data: string;
  readonly secrets: string;
  /** Without the word that follows: `node-agent snapshot`. */
  readonly command: string;
  readonly restore: string;
  readonly none: string;
}

const CLUSTER: Source = {
  take: takeSnapshot,
  list: listSnapshots,
  data: "the cluster's data",
  secrets: 'all etcd data, including secrets',
  command: 'node-agent snapshot',
  restore: 'node-agent recover --from-snapshot FILE',
  none: 'no snapshots on this node; three nodes take one every hour',
};

export async function snapshotSave(context: Context, options: Options, args: readonly string[]) {
  await saveFrom(CLUSTER, context, options, args);
}

export async function snapshotList(context: Context, options: Options) {
  await listFrom(CLUSTER, context, options);
}

/**
 * The agent writes the snapshot to its own folder, the only one that it can write; this command copies it from there.
 *
 * @throws AgentError `snapshot.exists`, and as {@link call}
 */
export async function saveFrom(
  { take, data, secrets, command, restore }: Source,
  context: Context,
  options: Options,
  [name = '']: readonly string[],
): Promise<void> {
  const to = path.resolve(name);
  if ((await files.look(to)) !== undefined) {
    throw new AgentError({
      code: 'snapshot.exists',
      exit: 'refused',
      message: `${to} already exists`,
      fix: `name a new file: ${command} save FILE`,
    });
  }
  const taken = await call(context, take, {});
  await fileStream.copyDurable(taken.file, to);
  printResult(
    context,
    options,
    { ...taken, file: to },
    ({ file, bytes }) => `saved ${data} to ${file} (${bytes} bytes)
It contains ${secrets}. To restore it: ${restore}`,
  );
  await warnOfGit(context, to);
}

export async function listFrom({ list, none }: Source, context: Context, options: Options): Promise<void> {
  const document = await call(context, list);
  printResult(context, options, document, ({ snapshots }) =>
    snapshots.length === 0
      ? none
      : table(
          ['TAKEN', 'BYTES', 'FILE'],
          snapshots.map(({ takenAt, bytes, file }) => [takenAt, String(bytes), file]),
        ).join('\n'),
  );
}
