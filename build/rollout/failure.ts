import { OperatorError } from '../errors.ts';
import type { Machine } from './machine.ts';

interface FailedCall {
  readonly machine: Machine;
  /** Of ssh(1). */
  readonly exitCode: number;
  /** The program's and ssh's own. */
  readonly stderr: string;
  readonly stdout: string;
  /** Whether the program was begun. */
  readonly began: boolean;
  readonly asRoot: boolean;
  /** Its connection was a shared one, which has ended: ssh says nothing of that. */
  readonly isCut?: boolean;
}

/** ssh's own words when a connection breaks; of a killed command it says nothing. */
const BROKEN =
  /^(Connection to .* closed|Connection reset|Connection closed|Timeout, server .* not responding|client_loop: |Read from remote host|ssh_packet|ssh_dispatch)/m;
const LAST_LINES = 8;

/** Why a program has not run to its end on a machine, for the operator. Pure. */
export function failureOf(call: FailedCall): OperatorError {
  const { stderr, stdout, began } = call;
  if (!began) return notBegun(call);
  const evidence = lastLines(`${stdout}\n${stderr}`) || undefined;
  if (call.isCut || BROKEN.test(stderr))
    return new OperatorError({
      code: 'ssh.lost',
      exit: 'network',
      message: 'the connection broke while the command was running',
      evidence,
      fix: 'run the same command again',
    });
  return new OperatorError({
    code: 'ssh.killed',
    exit: 'command',
    message: 'the command was killed, and its shell with it',
    evidence,
    fix: "check the machine's journal: it may have run out of memory",
  });
}

function notBegun({ machine, exitCode, stderr, asRoot }: FailedCall): OperatorError {
  const last = lastLines(stderr, 1);
  const changed = /^ +(ssh-keygen -f .*)$/m.exec(stderr)?.[1];
  if (changed !== undefined || /host key .*has changed|Host key verification failed/i.test(stderr))
    return new OperatorError({
      code: 'ssh.host-key',
      exit: 'untrusted',
      message: 'refused: its host key has changed',
      evidence: /^SHA256:\S+?(?=\.?$)/m.exec(stderr)?.[0] ?? last,
      fix: `if the machine was reinstalled, forget its old key: ${changed ?? 'ssh-keygen -R'}`,
    });
  if (exitCode !== 255)
    return new OperatorError({
      code: asRoot ? 'ssh.no-root' : 'ssh.no-shell',
      exit: 'usage',
      message: asRoot
        ? `${machine.user ?? 'the account'} may not use sudo without a password`
        : 'the account has no usable shell',
      evidence: lastLines(stderr),
      fix: asRoot
        ? 'allow it in /etc/sudoers.d (NOPASSWD), or set user: root in the inventory'
        : 'set another user in the inventory',
    });
  if (/Permission denied|Too many authentication failures/.test(stderr))
    return new OperatorError({
      code: 'ssh.denied',
      exit: 'usage',
      message: 'permission denied: the machine accepts none of the SSH keys',
      evidence: last.replace(/^\S+: /, ''),
      fix: 'set user and key in the inventory, or load the key: ssh-add',
    });
  return new OperatorError({
    code: 'ssh.unreachable',
    exit: 'network',
    message: `no connection: ${reasonIn(last)}`,
    fix: 'check that the machine is on, its address in the inventory, and its SSH server',
  });
}

/** Without the address: machines that fail in the same way are reported together. */
function reasonIn(line: string): string {
  const reason = line
    .replace(/^(ssh|kex_exchange_identification): /, '')
    .replace(/^connect to host \S+ port \d+: /, '')
    .replace(/^Could not resolve hostname \S+: /, '');
  return reason || 'ssh gives no reason';
}

export function lastLines(text: string, count = LAST_LINES): string {
  return text.trimEnd().split(/\r?\n/).slice(-count).join('\n').trim();
}
