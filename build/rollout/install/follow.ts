/** Watches a machine from its old system through the installer to a ready node. It gets there without us. */
import { printable } from '../../../agent/base/terminal/table.ts';
import { type AgentStatus, freshIn } from '../../docker/agents.ts';
import { OperatorError } from '../../errors.ts';
import { clock, interrupted } from '../../host.ts';
import { sayingsIn } from '../facts.ts';
import type { Machine } from '../machine.ts';
import type { RemoteProgram } from '../remote-program.ts';
import type { Ssh } from '../ssh.ts';
import { notReady } from '../until-ready.ts';
import { USE_A_MEDIUM } from './plan.ts';
import { WATCHING } from './scripts.ts';

interface Expected {
  /** The machine with each account that it may have by now, the likely one first. */
  readonly logins: readonly [Machine, Machine];
  readonly mark: string;
  /** Boot id of the system that is about to end. */
  readonly oldBoot?: string | undefined;
  /** How long it may show no progress. */
  readonly waitMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** Between two looks. A login takes a slow machine seconds, which its installation needs. */
const PAUSE = { leastMs: 2_000, mostMs: 30_000, timesTheLook: 3 };
const ANSWER_LIMIT_MS = 240_000;

/** Look as root, with the second account if the machine denies the first. */
export async function ask(ssh: Ssh, [first, second]: Expected['logins'], program: RemoteProgram) {
  const as = async (login: Machine) => {
    const { exitCode, stdout } = await ssh.run(login, program, {
      asRoot: true,
      patient: true,
      timeoutMs: ANSWER_LIMIT_MS,
    });
    // A part of the facts would look like another system.
    if (exitCode > 128)
      throw new OperatorError({ code: 'ssh.killed', exit: 'command', message: 'the command was killed' });
    return { login, stdout };
  };
  return await as(first).catch((error: unknown) => {
    if (error instanceof OperatorError && error.code === 'ssh.denied' && first.user !== second.user)
      return as(second);
    throw error;
  });
}

/** @throws OperatorError `install.failed`, `install.old-system`, `install.lost`, `node.not-ready`, `ssh.host-key`, `interrupted` */
export async function follow(
  ssh: Ssh,
  expected: Expected,
  report: (text: string) => void,
): Promise<AgentStatus> {
  let { logins } = expected;
  let last = { progress: STOPPING, atMs: clock.monotonicMs() };
  for (;;) {
    const askedMs = clock.monotonicMs();
    const answer = await ask(ssh, logins, WATCHING).catch(orSilence);
    let overdue: OperatorError;
    if (answer instanceof OperatorError) {
      report(`waiting for it to answer; last seen: ${last.progress}`);
      overdue = lost(last.progress, answer.message);
    } else {
      // sshd and fail2ban shut out whoever is denied again and again.
      if (answer.login !== logins[0]) logins = [logins[1], logins[0]];
      const { progress, status } = stageIn(answer.stdout, expected);
      if (status?.state === 'ready') return status;
      if (progress !== last.progress) last = { progress, atMs: clock.monotonicMs() };
      report(status?.conditions?.[0]?.summary ?? progress);
      overdue = status === undefined ? lost(progress, 'it responds but makes no progress') : notReady(status);
    }
    if (clock.monotonicMs() - last.atMs > expected.waitMs) throw overdue;
    const pauseMs = Math.max(PAUSE.leastMs, PAUSE.timesTheLook * (clock.monotonicMs() - askedMs));
    await clock.pause(Math.min(pauseMs, PAUSE.mostMs), expected.signal).catch((cause: unknown) => {
      throw interrupted(cause);
    });
  }
}

const STOPPING = 'the old system is shutting down';

/** A system that starts or stops fails in every way, but it never has another host key. */
function orSilence(error: unknown): OperatorError {
  if (error instanceof OperatorError && error.code.startsWith('ssh.') && error.code !== 'ssh.host-key')
    return error;
  throw error;
}

function stageIn(
  output: string,
  { mark, oldBoot }: Expected,
): { progress: string; status?: AgentStatus | undefined } {
  const said = sayingsIn(output);
  if (said('boot') === oldBoot) return { progress: STOPPING };
  const log = said('log').split('\n').map(printable);
  if (said('installer') === 'failed')
    throw new OperatorError({
      code: 'install.failed',
      exit: 'command',
      message: 'the installer stopped; the machine is still running the installer system',
      evidence: log.join('\n'),
      fix:
        'correct disk or wipe in the inventory, and run the same command again; if nothing was written, a ' +
        'reboot restores the old system',
    });
  if (said('installer') !== '') return { progress: log.at(-1) || 'the installer is starting' };
  if (said('mark') === mark) return { progress: 'the node is starting', status: freshIn(said('status')) };
  throw new OperatorError({
    code: 'install.old-system',
    exit: 'boot',
    message: 'it booted its old system again',
    fix:
      'if it lost power, run the same command again; if the node is on another disk, select that disk in the ' +
      'firmware',
  });
}

function lost(progress: string, now: string): OperatorError {
  return new OperatorError({
    code: 'install.lost',
    exit: 'boot',
    message: 'it has not come back as a node',
    evidence: `last seen: ${progress}\nnow: ${now}`,
    fix: `check its console: DHCP may have given it another address; after a power cut, ${USE_A_MEDIUM}`,
  });
}
