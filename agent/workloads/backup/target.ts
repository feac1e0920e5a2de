/** Where scheduled backups go, and which ones expire. */
import * as path from 'node:path';
import type { BackupPlace } from '../../base/config/backup.ts';
import { AgentError } from '../../base/errors.ts';
import { fileStream, files, programs } from '../../base/host.ts';
import type { Secrets } from './secrets.ts';
import { sshOptions } from './ssh.ts';

interface Target {
  list(): Promise<readonly string[]>;
  /** The name appears only with the whole file. */
  put(file: string, name: string): Promise<unknown>;
  remove(names: readonly string[]): Promise<unknown>;
}

const TRANSFER_MS = 6 * 3_600_000;
const STAMP = /\d{8}T\d{6}Z\.age/;

/** Pure. */
export function backupName(cluster: string, series: string, takenAt: string): string {
  return `${cluster}-${series}-${takenAt.slice(0, 19).replaceAll(/[-:]/g, '')}Z.age`;
}

/** The oldest backups of the same series, and its interrupted uploads; never the new one, whatever its date. Pure. */
export function expired(names: readonly string[], newest: string, keep: number): string[] {
  const pattern = (name: string): string => name.replace(STAMP, '/');
  const whole = names.filter((name) => name !== newest && pattern(name) === pattern(newest));
  const partial = names.filter(
    (name) => name.endsWith('.tmp') && pattern(name).replace(/[.\da-f]*\.tmp$/, '') === pattern(newest),
  );
  return [
    ...whole
      .sort()
      .reverse()
      .slice(keep - 1),
    ...partial,
  ];
}

/** The folder must exist: a missing one may be a disk that is not mounted. Its calls throw AgentError `backup.target`. */
export async function openTarget(
  { folder, host, port }: BackupPlace,
  work: string,
  secrets: Secrets,
  signal: AbortSignal,
): Promise<Target> {
  if (host === undefined) return folderTarget(folder);
  const options = await sshOptions(work, secrets, port);
  const sftp = async (...commands: readonly string[]): Promise<string> => {
    const input = [`cd "${folder}"`, ...commands].map((line) => `@${line}\n`).join('');
    const { code, stdout, stderr } = await programs.run(['sftp', '-b', '-', ...options, host], {
      input,
      signal,
      timeoutMs: TRANSFER_MS,
      outputBytes: 2 ** 24,
    });
    if (code === 0) return stdout;
    throw new AgentError({
      code: 'backup.target',
      exit: 'storage',
      message: `cannot write to ${host}:${folder}`,
      evidence: stderr.replaceAll('\r', '').trim().slice(-1_500),
      fix: 'check that the server is up, has the folder and free space, and accepts the key of node-agent backup ssh-key',
    });
  };
  return {
    list: async () => (await sftp('ls -1')).split('\n'),
    async put(file, name): Promise<void> {
      try {
        await sftp(`put -f "${file}" ${name}.tmp`, `rename ${name}.tmp ${name}`);
      } catch (error) {
        await sftp(`-rm ${name}.tmp`);
        throw error;
      }
    },
    remove: (names) => sftp(...names.map((name) => `rm ${name}`)),
  };
}

function folderTarget(folder: string): Target {
  return {
    async list(): Promise<string[]> {
      const found = await files.list(folder);
      if (found !== undefined) return found.map(({ name }) => name);
      throw new AgentError({
        code: 'backup.target',
        exit: 'storage',
        message: `the folder ${folder} does not exist`,
        fix: 'create or mount it on every voter, or change backup.to',
      });
    },
    put: (file, name) => fileStream.copyDurable(file, path.join(folder, name)),
    remove: (names) => Promise.all(names.map((name) => files.remove(path.join(folder, name)))),
  };
}
