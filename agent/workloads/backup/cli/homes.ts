import * as path from 'node:path';
import { parseEnv } from 'node:util';
import { BACKUP_MARK, SHARED_HOMES } from '../../../base/config/home.ts';
import { ACCOUNT_NAME } from '../../../base/config/users.ts';
import { AgentError } from '../../../base/errors.ts';
import { isLeftover } from '../../../base/host/temporary.ts';
import { clock, files, folders, programs } from '../../../base/host.ts';
import { confirm } from '../../../base/terminal/confirm.ts';
import { firstFew, table } from '../../../base/terminal/table.ts';
import {
  type Context,
  call,
  type Options,
  printResult,
  tell,
  type YesOptions,
} from '../../../interface/cli/context.ts';
import { note } from '../../home/note.ts';
import { readSecret } from '../file/keys.ts';
import { type BackupView, recordBackup, showBackup } from '../operations.ts';
import { openRestic, type Restic } from '../restic.ts';
import { backupSecrets } from '../secrets.ts';
import { exists, interruptible, reportingFailure, unset } from './work.ts';

const job = 'backup-homes';

export async function homesRun(context: Context, options: Options): Promise<void> {
  const view = await viewOnServer(context);
  const { repository, keep } = view.settings.homes;
  if (view.homes.paused)
    throw refusal(
      'backups are paused until the home directories are restored',
      'run node-agent backup homes restore, or node-agent backup resume',
    );
  const run = async (restic: Restic): Promise<void> => {
    await needMounted(context);
    const failure = await restic.backUp(SHARED_HOMES);
    const place = repository.startsWith('/') ? `${view.node}:${repository}` : repository;
    await call(context, recordBackup, { job, place, to: repository, failure });
    // An incomplete snapshot replaces no complete one.
    if (failure !== undefined)
      throw refusal(failure, 'check that root can read them; the other files are saved');
    await files.touch(path.join(SHARED_HOMES, BACKUP_MARK));
    await restic.expire(keep);
  };
  await reportingFailure(context, job, () => withRestic(context, view, run));
  tell(context, options, { done: `saved the home directories to ${repository}` });
}

export async function backupResume(context: Context, options: Options): Promise<void> {
  await call(context, recordBackup, { job, resume: true });
  tell(context, options, { done: 'jobs and backups no longer wait for the home directories' });
}

export async function homesList(context: Context, options: Options): Promise<void> {
  const snapshots = await withRestic(context, await viewOnServer(context), (restic) => restic.snapshots());
  printResult(context, options, { snapshots }, () =>
    table(
      ['SNAPSHOT', 'TAKEN'],
      snapshots.map(({ id, takenAt }) => [id, takenAt]),
    ).join('\n'),
  );
}

export async function homesRestore(
  context: Context,
  options: YesOptions & { readonly snapshot?: string; readonly to?: string },
  [account]: readonly string[],
): Promise<void> {
  if (account !== undefined && !ACCOUNT_NAME.test(account))
    throw refusal(`${account} is not an account name`, 'see node-agent user list');
  const to = options.to && path.resolve(options.to);
  if (to && (await files.look(to)) !== undefined) throw exists(to);
  const what = account === undefined ? 'all home directories' : `the home directory of ${account}`;
  await withRestic(context, await viewOnServer(context), async (restic) => {
    const found = (await restic.snapshots()).findLast(({ id }) => options.snapshot?.startsWith(id) ?? true);
    if (found === undefined) throw refusal('snapshot not found', 'see node-agent backup homes list');
    const done = `restored ${what} as of ${found.takenAt}`;
    // Only root can enter the folder, so that no user's link can redirect a write.
    const unpack = async (folder: string): Promise<void> => {
      await files.makeFolder(folder, 0o700);
      await restic.restore(found.id, folder, account);
      if (!(await files.list(folder))?.length)
        throw refusal(
          `snapshot ${found.id} does not contain ${what}`,
          'choose another one: node-agent backup homes list',
        );
    };
    if (to) return unpack(to).then(() => tell(context, options, { done: `${done} to ${to}` }));
    await needMounted(context);
    await confirm(context, options.yes, {
      about: `This returns ${what} to ${found.takenAt}. The current files are set aside, not deleted.`,
      command: 'the command again with',
    });
    const aside = await replaceHomes(unpack);
    if (account === undefined) await call(context, recordBackup, { job, resume: true });
    tell(context, options, {
      done,
      note: `The replaced files are in ${aside}, and count against quotas until you remove them.`,
    });
  });
}

export async function homesCredentials(
  context: Context,
  options: Options,
  [file]: readonly string[],
): Promise<void> {
  if (file === undefined) {
    const { resticPassword, credentials } = await call(context, backupSecrets, {});
    return printResult(context, options, { RESTIC_PASSWORD: resticPassword, ...credentials }, (it) =>
      Object.entries(it)
        .map(([name, value]) => `${name}='${value}'`)
        .join('\n'),
    );
  }
  const credentials = parseEnv((await readSecret(file)).replaceAll(/\r\n?/g, '\n')) as Record<string, string>;
  const names = Object.keys(credentials);
  if (names.length === 0) throw refusal(`${file} contains no variables`, 'write one NAME=VALUE on each line');
  await call(context, backupSecrets, { credentials });
  tell(context, options, {
    done: `stored ${names.join(', ')}`,
    note: 'Take a new backup of the cluster: earlier ones lack these values.',
  });
}

/** Each home directory is exchanged by renames, once all are on the disk. @returns where the former ones are */
async function replaceHomes(unpack: (folder: string) => Promise<void>): Promise<string> {
  const within = (name: string): string => path.join(SHARED_HOMES, name);
  for (const { name } of (await files.list(SHARED_HOMES)) ?? [])
    if (name.startsWith('.restoring.') && isLeftover(within(name))) await folders.removeTree(within(name));
  const stage = files.temporaryBeside(within('.restoring'));
  const aside = within(`.replaced-${clock.wallClock().toISOString().replaceAll(/[-:.]/g, '')}`);
  try {
    await unpack(stage);
    await programs.runOk(['sync', '--file-system', stage], { timeoutMs: 3_600_000 });
    await files.makeFolder(aside, 0o700);
    for (const { name } of (await files.list(stage)) ?? []) {
      if (name.startsWith('.')) continue;
      if ((await files.look(within(name))) !== undefined)
        await folders.move(within(name), path.join(aside, name));
      await folders.moveDurable(path.join(stage, name), within(name));
    }
    return aside;
  } finally {
    await folders.removeTree(stage);
  }
}

async function viewOnServer(context: Context): Promise<BackupView> {
  const view = await call(context, showBackup);
  const { nodes, obstacle } = view.homes;
  if (view.settings.homes.repository === '') throw unset('backup.homes.repository');
  if (obstacle !== undefined) throw refusal(obstacle);
  if (nodes.includes(view.node)) return view;
  throw refusal(
    'this node is not the file server',
    nodes.length === 0
      ? 'start the file server, or run node-agent home move NODE --no-copy'
      : `run this on ${firstFew(nodes)}`,
  );
}

async function withRestic<T>(
  context: Context,
  { settings, cluster }: BackupView,
  use: (restic: Restic) => Promise<T>,
): Promise<T> {
  const secrets = await call(context, backupSecrets, {});
  return interruptible(context, async ({ folder, signal }) =>
    use(await openRestic(settings.homes.repository, cluster, secrets, folder, signal)),
  );
}

async function needMounted(context: Context): Promise<void> {
  if ((await note(context, 'ready')) === undefined)
    throw refusal('the home directories are not mounted yet', 'retry when node-agent status shows them');
}

function refusal(message: string, fix?: string): AgentError {
  return new AgentError({ code: 'backup.homes', exit: 'notDone', message, fix });
}
