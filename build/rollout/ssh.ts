/** Programs on machines, by this system's own ssh(1). */
import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { humanSize } from '../definition/size.ts';
import { OperatorError } from '../errors.ts';
import { files, imageStream, interrupted, thisMachine, tryRun } from '../host.ts';
import type { Detail } from '../progress.ts';
import { failureOf } from './failure.ts';
import type { Inventory } from './inventory.ts';
import type { Machine } from './machine.ts';
import {
  PLAIN_SHELL,
  type RemoteProgram,
  ROOT_SHELL,
  readEnd,
  receivingShell,
  remoteText,
  SENT,
} from './remote-program.ts';
import { type SharedConnection, shareConnection } from './shared-connection.ts';
import { controlPath, sshConfig } from './ssh-config.ts';

export interface Ssh extends Calls {
  /** Several calls to a machine by one login, which ends with `work`. @throws what `work` throws */
  readonly inOneLogin: <T>(machine: Machine, work: (ssh: Calls) => Promise<T>) => Promise<T>;
}

interface Calls {
  /**
   * Run a program to its end.
   *
   * @throws OperatorError `ssh.*` when the machine did not run it to its end; `interrupted`
   */
  readonly run: (machine: Machine, program: RemoteProgram, options?: CallOptions) => Promise<RemoteResult>;
  /**
   * Store a file on a machine for root, as {@link SENT}/sha256. One that is there is not sent again.
   *
   * @throws OperatorError `ssh.*`, `disk.full`; `interrupted`
   */
  readonly send: (machine: Machine, file: SentFile, report: (detail: Detail) => void) => Promise<void>;
}

export interface SentFile {
  readonly path: string;
  readonly sha256: string;
  readonly bytes: number;
}

interface CallOptions {
  /** As root: by sudo(8), unless the account is root. */
  readonly asRoot?: boolean;
  readonly timeoutMs?: number | undefined;
  /** For a machine that is very busy, as in its first boot: it may be silent for a minute. */
  readonly patient?: boolean;
  /** Each line that the program writes. */
  readonly onLine?: (line: string) => void;
}

export interface RemoteResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/**
 * Connections to the machines of an inventory while `work` runs.
 *
 * @param signal ends programs that may be ended; changes are always finished
 * @throws OperatorError `file.unwritable`; what `work` throws
 */
export async function withSsh<T>(
  inventory: Inventory,
  signal: AbortSignal,
  work: (ssh: Ssh) => Promise<T>,
  { patient }: Pick<CallOptions, 'patient'> = {},
): Promise<T> {
  const workFolder = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-ssh');
  const places = { knownHosts: inventory.knownHosts, homeFolder: thisMachine.homedir(), workFolder };
  const env = ticketsOf(thisMachine.environment());
  // One connection to each: sshd refuses logins at random when ten come at once (MaxStartups in sshd_config(5)).
  const jumpHosts = new Map<string, SharedConnection>();
  const wayTo = async (machine: Machine, ...options: readonly string[]): Promise<Way> => {
    const config = path.join(workFolder, machine.name);
    await files.writeScratch(config, sshConfig(machine, places));
    const share = (jump: string) => shareConnection(['ssh', '-F', config], `ssh://${jump}`, { env, signal });
    if (machine.jump !== undefined) await jumpHosts.getOrInsertComputed(machine.jump, share).opened;
    return { ssh: ['ssh', '-F', config, ...(patient ? PATIENCE : []), ...options], env, signal };
  };
  const callsBy = (way: (machine: Machine) => Promise<Way>): Calls => ({
    run: async (machine, ...call) => runOn(await way(machine), machine, ...call),
    send: async (machine, ...what) => sendTo(await way(machine), machine, ...what),
  });
  let logins = 0;
  const inOneLogin: Ssh['inOneLogin'] = async (machine, calls) => {
    logins += 1;
    // Not %C: it is the same for one address behind two jump hosts (OpenSSH 9.2).
    const socket = controlPath(workFolder, `.${logins}`);
    if (socket === undefined) return calls(callsBy(wayTo));
    const shared = await wayTo(machine, '-S', socket);
    const connection = shareConnection(shared.ssh, machine.host, { env, signal });
    try {
      await connection.opened;
      const way = async () => ((await connection.isOpen()) ? { ...shared, connection } : wayTo(machine));
      return await calls(callsBy(way));
    } finally {
      await connection.close();
    }
  };
  try {
    return await work({ ...callsBy(wayTo), inOneLogin });
  } finally {
    await Promise.all([...jumpHosts.values()].map((connection) => connection.close()));
    await files.remove(workFolder);
  }
}

const PATIENCE = ['-o', 'ConnectTimeout=60', '-o', 'ServerAliveInterval=20'];

interface Way {
  /** The command, with its options. */
  readonly ssh: readonly [string, ...string[]];
  readonly env: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  readonly connection?: SharedConnection;
}

async function runOn(
  { ssh, env, signal, connection }: Way,
  machine: Machine,
  program: RemoteProgram,
  { asRoot = false, patient = false, timeoutMs, onLine }: CallOptions = {},
): Promise<RemoteResult> {
  if (signal.aborted) throw interrupted();
  const stop = {
    ...(program.whenAlone === 'end' ? { signal } : {}),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  };
  using _ = connection?.endsWith(stop);
  const mark = `clusteros-${randomBytes(12).toString('hex')}`;
  const { exitCode, stdout, stderr } = await tryRun(
    [...ssh, ...(patient ? PATIENCE : []), machine.host, asRoot ? ROOT_SHELL : PLAIN_SHELL],
    {
      env,
      // Open as long as the program runs: its end tells the machine that nobody waits any more.
      feed: async (write, closed) => {
        await write(Buffer.from(remoteText(program, mark)));
        await closed;
      },
      ...stop,
      ...(onLine === undefined ? {} : { onLine: (line) => line.includes(mark) || onLine(line) }),
    },
  ).catch((error: unknown) => {
    if (!(error instanceof OperatorError) || error.code !== 'command.timeout') throw error;
    throw new OperatorError({
      code: 'ssh.timeout',
      exit: 'command',
      message: `the command did not exit within ${Math.round((timeoutMs ?? 0) / 1000)} s, and was stopped`,
      cause: error,
    });
  });
  const end = readEnd(stdout, mark);
  if (end.exitCode !== undefined) return { exitCode: end.exitCode, stdout: end.stdout, stderr };
  const isCut = (await connection?.isOpen()) === false;
  throw failureOf({ machine, exitCode, stderr, stdout: end.stdout, began: end.began, asRoot, isCut });
}

async function sendTo(
  { ssh, env, signal, connection }: Way,
  machine: Machine,
  { path: file, sha256, bytes }: SentFile,
  report: (detail: Detail) => void,
): Promise<void> {
  if (signal.aborted) throw interrupted();
  using _ = connection?.endsWith({ signal });
  const { exitCode, stdout, stderr } = await tryRun([...ssh, machine.host, receivingShell(sha256)], {
    env,
    signal,
    feed: async (write) => {
      let done = 0;
      for await (const piece of imageStream.readImage(file)) {
        await write(piece);
        done += piece.length;
        report({ done, total: bytes });
      }
    },
  });
  if (exitCode === 0) return;
  if (/No space left on device/.test(stderr))
    throw new OperatorError({
      code: 'disk.full',
      exit: 'storage',
      message: `its disk is full: ${humanSize(bytes)} do not fit into ${SENT}`,
      fix: 'free some space there',
    });
  const known = RECEIVER_SAYS[exitCode];
  if (known !== undefined)
    throw new OperatorError({
      code: known.code,
      exit: 'command',
      message: known.message,
      fix: 'wait a moment, then run the same command again',
    });
  const [began, isCut] = [stdout.includes('receiving'), (await connection?.isOpen()) === false];
  throw failureOf({ machine, exitCode, stderr, stdout, began, asRoot: true, isCut });
}

/** By exit code, see {@link receivingShell}. */
const RECEIVER_SAYS: Readonly<Record<number, { readonly code: string; readonly message: string }>> = {
  74: { code: 'ssh.damaged', message: 'the file was corrupted in transit' },
  75: { code: 'ssh.busy', message: 'another rollout is sending the same file to this machine' },
};

/** Where the operator's own keys and Kerberos tickets are. */
function ticketsOf(environment: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(
    ['SSH_AUTH_SOCK', 'KRB5CCNAME'].flatMap((name) => {
      const value = environment[name];
      return value === undefined ? [] : [[name, value]];
    }),
  );
}
