import * as path from 'node:path';
import { isProgramName, NAME_RULE } from '../../base/config/users.ts';
import { AgentError } from '../../base/errors.ts';
import { files } from '../../base/host.ts';
import { accountName } from '../../base/records/records.ts';

const LIMIT = 1024 * 1024;

/** Names and ids of the users and groups that the system itself has. @param tables passwd(5) and group(5) */
export async function systemNames(tables: readonly string[]): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  for (const table of tables) {
    const text = (await files.readLimited(table, LIMIT))?.bytes.toString('latin1') ?? '';
    for (const [, name = '', id = ''] of text.matchAll(/^([^:\n]+):[^:\n]*:(\d*)/gm)) names.add(name).add(id);
  }
  return names;
}

/** Whether the system looks users up in the agent's table, as the layer `account_tables` has it. @param file nsswitch.conf(5) */
export async function readsUserTable(file: string): Promise<boolean> {
  // A file in place of the link is somebody else's table.
  if ((await files.look(path.join(path.dirname(file), 'passwd.cache')))?.kind !== 'other') return false;
  return /^passwd:[^#\n]*\bcache\b/m.test(
    (await files.readLinked(file, LIMIT))?.bytes.toString('latin1') ?? '',
  );
}

/** The login shells of this node. @param etc the folder of shells(5) */
export async function shellsIn(etc: string): Promise<readonly string[]> {
  const text = (await files.readLinked(path.join(etc, 'shells'), LIMIT))?.bytes.toString('latin1') ?? '';
  return text.match(/^\/\S+$/gm) ?? [];
}

/** @throws AgentError `account.name`, `account.reserved` */
export function requireNewName(name: string, system: ReadonlySet<string>): void {
  if (!accountName.safeParse(name).success) {
    throw new AgentError({
      code: 'account.name',
      exit: 'usage',
      message: `invalid name: ${JSON.stringify(name.slice(0, 80))}`,
      fix: `use ${NAME_RULE}`,
    });
  }
  if (system.has(name) || isProgramName(name)) throw reserved(name);
}

export function reserved(name: string): AgentError {
  return new AgentError({
    code: 'account.reserved',
    exit: 'usage',
    message: `${name} is a system user or group`,
    fix: 'use another name',
  });
}

export function unknownAccount(name: string): AgentError {
  return new AgentError({
    code: 'account.unknown',
    exit: 'usage',
    message: `the cluster has no account ${JSON.stringify(name.slice(0, 80))}`,
    fix: 'list the accounts: node-agent user list',
  });
}

export function disabledAccount(name: string): AgentError {
  return new AgentError({
    code: 'account.disabled',
    exit: 'refused',
    message: `the account ${name} is disabled`,
    fix: `run node-agent user enable ${name}`,
  });
}
