import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { fileStream, files } from '../../base/host.ts';
import { confirm } from '../../base/terminal/confirm.ts';
import { printable } from '../../base/terminal/table.ts';
import type { Done } from '../../cluster/engine/done.ts';
import { type RecoverRequest, recoverCluster, surveyNodes } from '../operations/recovery.ts';
import { type Context, call, tell, type YesOptions } from './context.ts';

interface RecoverOptions extends YesOptions {
  /** A file; true: the newest snapshot on this node. */
  readonly fromSnapshot?: string | true;
  readonly forceNewCluster?: boolean;
  readonly follow?: string;
  readonly trustDisk?: boolean;
}

export async function recover(context: Context, options: RecoverOptions): Promise<void> {
  const request = requestOf(options);
  const snapshot = request.mode === 'from-snapshot' ? request.snapshot : undefined;
  if (snapshot !== undefined) await mustBeFile(snapshot, 'node-agent snapshot list');
  await confirm(context, options.yes, {
    about: RECOVERIES[request.mode],
    ...(request.mode === 'follow' ? {} : { more: () => whoAnswers(context) }),
    command: `node-agent recover ${flagsOf(request)}`,
  });
  const send = (place?: string) =>
    call(context, recoverCluster, { ...request, ...(place && { snapshot: place }) });
  tell(context, options, await withSnapshot(context, snapshot, send));
}

/**
 * Send a request that names a snapshot. The agent's unit cannot see home folders and has a private /tmp, so a file from
 * elsewhere is copied to the agent's folder, under a name that the agent removes if this command is killed.
 */
export async function withSnapshot(
  { paths }: Context,
  file: string | undefined,
  send: (place: string | undefined) => Promise<Done>,
): Promise<Done> {
  if (file === undefined || file.startsWith(`${paths.state}/`)) return await send(file);
  const copy = files.temporaryBeside(path.join(paths.state, 'recover-from.db'));
  try {
    await fileStream.copyDurable(file, copy);
    const done = await send(copy);
    // The agent reports the file that it used.
    return { ...done, done: done.done.replace(path.basename(copy), path.basename(file)) };
  } finally {
    await files.remove(copy);
  }
}

/** @param list shows which ones there are */
export async function mustBeFile(file: string, list: string): Promise<void> {
  if ((await files.look(file))?.kind === 'file') return;
  throw new AgentError({
    code: 'recover.no-snapshot',
    exit: 'usage',
    message: `snapshot ${file} not found`,
    fix: `run ${list}`,
  });
}

async function whoAnswers(context: Context): Promise<string> {
  const { lines } = await call(context, surveyNodes);
  return lines.map(printable).join('\n');
}

const ASIDE = 'The current data is set aside, not deleted.';
const ONCE = `Only for a permanent loss of quorum. Run it on one node, once.\n${ASIDE}`;
const RECOVERIES: Readonly<Record<RecoverRequest['mode'], string>> = {
  'from-snapshot': `This node will rebuild the cluster from a snapshot. Later writes are lost, all enrolment tokens are revoked, the cluster key is replaced, and all other members join again.\n${ONCE}`,
  'force-new-cluster': `This node will rebuild the cluster from its own data. Writes that only other members had are lost, all enrolment tokens are revoked, and all other members join again.\n${ONCE}`,
  follow: `This node will leave its cluster, join the one recovered on the named node, and accept that node's cluster key.\n${ASIDE}`,
  'trust-disk':
    'etcd will start with the data on this disk, which may be a clone or older than peers remember.\nUse this only if no other machine has newer data: after restoring all nodes from backups, or replacing the mainboard of a single node. A voter with old data can discard the writes of other voters.',
};

function flagsOf(request: RecoverRequest): string {
  if (request.mode === 'follow') return `--follow ${request.node}`;
  if (request.mode === 'trust-disk') return '--trust-disk';
  return request.snapshot === undefined ? `--${request.mode}` : `--${request.mode} ${request.snapshot}`;
}

function requestOf({ fromSnapshot, forceNewCluster, follow, trustDisk }: RecoverOptions): RecoverRequest {
  const ways = [fromSnapshot, forceNewCluster, follow, trustDisk].filter((way) => way !== undefined);
  if (ways.length !== 1) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: 'expected one of --from-snapshot [FILE], --force-new-cluster, --follow NODE and --trust-disk',
      fix: 'see node-agent recover --help',
    });
  }
  if (follow !== undefined) return { mode: 'follow', node: follow };
  if (trustDisk) return { mode: 'trust-disk' };
  if (fromSnapshot === undefined) return { mode: 'force-new-cluster' };
  return typeof fromSnapshot === 'string'
    ? { mode: 'from-snapshot', snapshot: path.resolve(fromSnapshot) }
    : { mode: 'from-snapshot' };
}
