import { AgentError, EXIT_CODES, type ExitName } from '../../base/errors.ts';
import { unixSocket } from '../../base/host.ts';
import { ANSWER_MS } from './last-known.ts';

/** Long enough to stop engines. */
export const ORDER_MS = 60_000;

/**
 * Ask the running agent.
 *
 * @param path `/v1/status`
 * @param timeoutMs more on a slow machine: see `readLastKnown`
 * @throws AgentError `agent.not-running`, `agent.forbidden`, `agent.no-answer`, or what the agent said went wrong
 */
export async function ask<T>(socket: string, path: string, timeoutMs = ANSWER_MS): Promise<T> {
  return send<T>(socket, { path }, timeoutMs);
}

/**
 * Send a command to the running agent.
 *
 * @throws as {@link ask}
 */
export async function order<T>(
  socket: string,
  path: string,
  body: unknown,
  timeoutMs = ORDER_MS,
): Promise<T> {
  return send<T>(socket, { method: 'POST', path, body }, timeoutMs);
}

/**
 * The lines that the agent sends, until it ends them or the signal aborts.
 *
 * @throws as {@link ask}
 */
export async function* listen<T>(
  socket: string,
  path: string,
  signal: AbortSignal,
  beginMs = ANSWER_MS,
): AsyncGenerator<T> {
  try {
    for await (const { status, body } of unixSocket.readLines(socket, path, signal, beginMs)) {
      if (status !== 200) throw said(path, status, body);
      yield body as T;
    }
  } catch (cause) {
    if (signal.aborted) return;
    throw cause instanceof AgentError ? cause : unanswered(socket, cause, beginMs);
  }
}

async function send<T>(socket: string, asked: unixSocket.Asked, timeoutMs: number): Promise<T> {
  let answer: { status: number; body: unknown };
  try {
    answer = await unixSocket.askJson(socket, asked, timeoutMs);
  } catch (cause) {
    throw unanswered(socket, cause, timeoutMs, asked.method === 'POST' ? ORDER_UNDER_WAY : undefined);
  }
  if (answer.status === 200) return answer.body as T;
  throw said(asked.path, answer.status, answer.body);
}

/** The agent's own error, as far as the answer contains one. */
function said(path: string, status: number, body: unknown): AgentError {
  const error = (body as { error?: Record<string, unknown> } | null)?.error;
  if (typeof error?.message === 'string' && typeof error.code === 'string' && isExit(error.exit)) {
    return new AgentError({
      code: error.code,
      exit: error.exit,
      message: error.message,
      evidence: typeof error.evidence === 'string' ? error.evidence : undefined,
      fix: typeof error.fix === 'string' ? error.fix : undefined,
    });
  }
  const told = typeof error?.message === 'string' ? error.message : undefined;
  if (status === 400 && told !== undefined) {
    return new AgentError({ code: 'usage', exit: 'usage', message: told, fix: 'see node-agent --help' });
  }
  if (error?.code === 'internal') {
    return new AgentError({
      code: 'agent.internal',
      exit: 'internal',
      message: `the agent failed to answer ${path}`,
      evidence: told,
      fix: 'see journalctl -u node-agent, and please report it',
    });
  }
  if (error?.code === 'api.not-ready' && told !== undefined) {
    return new AgentError({
      code: 'agent.not-ready',
      exit: 'notDone',
      message: told,
      fix: 'run node-agent status to see what the agent is waiting for',
    });
  }
  return new AgentError({
    code: 'agent.no-answer',
    exit: 'notRunning',
    message: `the agent returned HTTP ${status} for ${path}`,
    evidence: told,
    fix: 'run systemctl restart node-agent: the running agent may be a different version',
  });
}

function isExit(value: unknown): value is ExitName {
  return typeof value === 'string' && Object.hasOwn(EXIT_CODES, value);
}

const RUNS_IT = 'check systemctl status node-agent, then run systemctl start node-agent';
/** A command continues after its client has left. */
const ORDER_UNDER_WAY =
  'check node-agent status and node-agent events before retrying: the command may still complete';

/** @param lateFix what to do when it took the question and its time is up */
function unanswered(socket: string, cause: unknown, timeoutMs?: number, lateFix = RUNS_IT): AgentError {
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === 'EACCES' || code === 'EPERM') {
    return new AgentError({
      code: 'agent.forbidden',
      exit: 'storage',
      message: `permission denied: cannot access ${socket}`,
      fix: 'run it as root (sudo node-agent ...)',
      cause,
    });
  }
  const absent = code === 'ENOENT' || code === 'ECONNREFUSED';
  const late = timeoutMs !== undefined && ['AbortError', 'TimeoutError'].includes((cause as Error).name);
  const within = late ? ` within ${timeoutMs / 1000} s` : '';
  return new AgentError({
    code: absent ? 'agent.not-running' : 'agent.no-answer',
    exit: 'notRunning',
    message: absent ? 'the agent is not running' : `the agent did not answer on ${socket}${within}`,
    evidence: absent || late ? undefined : message,
    fix: late ? lateFix : RUNS_IT,
    cause,
  });
}
