/**
 * A program for a machine, as text for the standard input of sh(1) there, and what came back of it. Pure.
 *
 * ssh(1) ends with 255 when there was no connection, when it broke, and when the command was killed. So a shell around
 * the command reports that it began and how it ended.
 */
import { shellWord } from '../host.ts';
import { script } from './script.ts';

export interface RemoteProgram {
  /** For sh(1). Whatever varies is in {@link args} or {@link input}. */
  readonly script: string;
  /** `$1` and the following. Every user of the machine can read them. */
  readonly args?: readonly string[] | undefined;
  /** Text for its standard input. */
  readonly input?: string | undefined;
  /**
   * When the connection ends before the program does: `end` stops it, with all that it started. `finish` is for
   * changes: a machine is never left between two states.
   */
  readonly whenAlone: 'end' | 'finish';
}

/** The only words that reach a login shell, whichever that is. */
export const PLAIN_SHELL = 'exec /bin/sh -s';
export const ROOT_SHELL = `exec /bin/sh -c 'if [ "$(id -u)" = 0 ]; then exec /bin/sh -s; fi; exec sudo -n /bin/sh -s'`;

/** @param mark a line that no program writes: it is new for each call */
export function remoteText(program: RemoteProgram, mark: string): string {
  // One compound command: if only a part of it arrives, sh runs nothing.
  return `{
exec 3<&0 </dev/null
printf '%s\\n' ${mark}
${(program.whenAlone === 'finish' ? finishing : ending)(callOf(program))}
printf '\\n%s %s\\n' ${mark} "$code"
exit 0
}
`;
}

/**
 * The same for a caller that sends the whole text at once and takes the shell's exit code for the program's. It is
 * always finished, and equal programs have equal texts.
 */
export function wholeText(program: Omit<RemoteProgram, 'whenAlone'>): string {
  return `{
exec </dev/null
${finishing(callOf(program))}
exit "$code"
}
`;
}

/** printf is a part of the shell: the input is neither in a list of processes nor, as a here-document may be, in a file. */
function callOf({ script: text, args = [], input }: Omit<RemoteProgram, 'whenAlone'>): string {
  const command = `${['setsid', '/bin/sh', '-c', text, 'clusteros', ...args].map(shellWord).join(' ')} 3<&-`;
  return input === undefined ? command : `printf '%s\\n' ${shellWord(input)} 2>/dev/null | ${command}`;
}

function ending(call: string): string {
  return script('call-and-end.sh', { CALL: call }).trim();
}

function finishing(call: string): string {
  return script('call-and-finish.sh', { CALL: call }).trim();
}

/** Where machines keep what they were sent, until it is used: root alone can write there. */
export const SENT = '/var/cache/clusteros';

/**
 * Stores the bytes of the standard input as root, whole or not at all. Nothing of it varies but the digest, and no login
 * shell finds anything in it to interpret.
 *
 * @param sha256 of the bytes, which is also the name of the file
 */
export function receivingShell(sha256: string): string {
  const line = script('receive.sh', { SHA256: sha256 }).trim().replaceAll('\n', '; ');
  return `exec /bin/sh -c 'if [ "$(id -u)" = 0 ]; then exec /bin/sh -c "$0"; fi; exec sudo -n /bin/sh -c "$0"' '${line}'`;
}

/** `began` without an exit code: the connection broke, or the shell around the program was killed. */
interface RemoteEnd {
  readonly began: boolean;
  readonly exitCode?: number | undefined;
  readonly stdout: string;
}

export function readEnd(output: string, mark: string): RemoteEnd {
  const start = output.indexOf(`${mark}\n`);
  if (start === -1) return { began: false, stdout: output };
  const stdout = output.slice(start + mark.length + 1);
  const end = stdout.lastIndexOf(`\n${mark} `);
  if (end === -1) return { began: true, stdout };
  const exitCode = Number.parseInt(stdout.slice(end + mark.length + 2), 10);
  return { began: true, exitCode, stdout: stdout.slice(0, end) };
}
