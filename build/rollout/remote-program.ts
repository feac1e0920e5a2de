/**
 * A program for a machine, as text for the standard input of sh(1) there, and what came back of it. Pure.
 *
 * ssh(1) ends with 255 when there was no connection, when it broke, and when the command was killed. So a shell around
 * the command reports that it began and how it ended.
 */
import { shellWord } from '../host.ts';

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
function callOf({ script, args = [], input }: Omit<RemoteProgram, 'whenAlone'>): string {
  const command = `${['setsid', '/bin/sh', '-c', script, 'clusteros', ...args].map(shellWord).join(' ')} 3<&-`;
  return input === undefined ? command : `printf '%s\\n' ${shellWord(input)} 2>/dev/null | ${command}`;
}

/**
 * The connection is descriptor 3: nothing is ever sent on it, so a read returns when it ends. The program's process group
 * exists a moment later than the program.
 */
function ending(call: string): string {
  return `${call} &
work=$!
{
read -r _ <&3
kill -s TERM -- "-$work" || kill -s TERM "$work"
sleep 5
kill -s KILL -- "-$work"
} >/dev/null 2>&1 &
guard=$!
wait "$work"
code=$?
kill "$guard"`;
}

/** The program never writes to the connection itself: without one that fails, and `set -e` would end it halfway. */
function finishing(call: string): string {
  return `trap '' HUP PIPE
relay() { cat 2>/dev/null || cat >/dev/null; }
exec 4>&1
code=$({ { { ${call} 4>&- 5>&- 6>&-; echo $? >&6; } 2>&1 >&5 | relay >&2; } 5>&1 | relay >&4; } 6>&1)
[ -n "$code" ] || kill $$`;
}

/** The start of a script that replaces software: one at a time on a machine. It holds descriptor 9. */
export const ONE_CHANGE = `exec 9>/run/clusteros-rollout.lock
flock -w 60 9 || { echo 'another rollout is at work on this machine' >&2; exit 1; }`;

/** Where machines keep what they were sent, until it is used: root alone can write there. */
export const SENT = '/var/cache/clusteros';

/**
 * Stores the bytes of the standard input as root, whole or not at all. Nothing of it varies but the digest, and no login
 * shell finds anything in it to interpret.
 *
 * @param sha256 of the bytes, which is also the name of the file
 */
export function receivingShell(sha256: string): string {
  const script = [
    ...['set -eu', 'umask 077', `mkdir -p ${SENT}`, `cd ${SENT}`, `part=${sha256}.part`],
    ...[
      'exec 9>>$part',
      'flock -n 9 || exit 75',
      'echo receiving',
      `if [ -e ${sha256} ]; then rm $part; exit 0; fi`,
    ],
    ...[
      'cat >$part && sync -d $part || { rm -f $part; exit 1; }',
      `echo "${sha256}  $part" | sha256sum --check --status || { rm -f $part; exit 74; }`,
    ],
    `mv $part ${sha256}`,
    'sync -f .',
  ].join('; ');
  return `exec /bin/sh -c 'if [ "$(id -u)" = 0 ]; then exec /bin/sh -c "$0"; fi; exec sudo -n /bin/sh -c "$0"' '${script}'`;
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
