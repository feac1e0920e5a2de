import * as path from 'node:path';
import { confirm } from '../../../base/terminal/confirm.ts';
import { type Context, call, type Options, tell, type YesOptions } from '../../../interface/cli/context.ts';
import { mustBeFile, withSnapshot } from '../../../interface/cli/recover.ts';
import { listFrom, type Source, saveFrom } from '../../../interface/cli/snapshot.ts';
import { listKubeSnapshots, restoreKubernetes, takeKubeSnapshot } from '../operations.ts';

const COMMAND = 'node-agent k3s snapshot';
const KUBERNETES: Source = {
  take: takeKubeSnapshot,
  list: listKubeSnapshots,
  data: 'the Kubernetes data',
  secrets: 'all Kubernetes objects, including secrets',
  command: COMMAND,
  restore: `${COMMAND} restore FILE`,
  none: 'no Kubernetes snapshots on this node; servers take one every hour',
};

interface RestoreOptions extends YesOptions {
  readonly force?: boolean;
}

export async function k3sSnapshotSave(context: Context, options: Options, args: readonly string[]) {
  await saveFrom(KUBERNETES, context, options, args);
}

export async function k3sSnapshotList(context: Context, options: Options) {
  await listFrom(KUBERNETES, context, options);
}

export async function k3sSnapshotRestore(
  context: Context,
  options: RestoreOptions,
  [name]: readonly string[],
): Promise<void> {
  const { force, yes } = options;
  const snapshot = name === undefined ? undefined : path.resolve(name);
  if (snapshot !== undefined) await mustBeFile(snapshot, `${COMMAND} list`);
  await confirm(context, yes, {
    about: `Kubernetes will be restored on this node from ${snapshot ?? 'the newest data here'}. Later changes are lost, and the pods on its servers restart.
The other servers set their data aside and join again; nothing is deleted.`,
    command: [COMMAND, 'restore', snapshot, force && '--force'].filter(Boolean).join(' '),
  });
  const send = (place?: string) => call(context, restoreKubernetes, { snapshot: place, force });
  tell(context, options, await withSnapshot(context, snapshot, send));
}
