import { AgentError } from '../../base/errors.ts';
import type { Environment, Paths } from '../../base/paths.ts';
import type { Speaker } from '../../base/terminal/confirm.ts';
import { ask, ORDER_MS, order } from '../api/client.ts';
import { ANSWER_MS, readLastKnown } from '../api/last-known.ts';

/** What every command gets; read once by `main.ts`. */
export interface Context extends Speaker {
  readonly environment: Environment;
  readonly paths: Paths;
}

export interface Options {
  readonly json?: boolean;
}

/**
 * Ask the running agent, which may take as long as it said that its machine needs.
 *
 * @param moreMs for what the agent first asks the cluster
 * @throws as {@link ask}
 */
export async function askAgent<T>({ paths }: Pick<Context, 'paths'>, path: string, moreMs = 0): Promise<T> {
  const { answerMs = ANSWER_MS } = (await readLastKnown(paths)) ?? {};
  return ask<T>(paths.socket, path, answerMs + atPace(moreMs, answerMs));
}

/** Have the running agent do something: on a slow machine it takes longer in proportion. @throws as {@link order} */
export async function orderAgent<T>(
  { paths }: Pick<Context, 'paths'>,
  path: string,
  body: unknown,
  timeoutMs = ORDER_MS,
): Promise<T> {
  const { answerMs = ANSWER_MS } = (await readLastKnown(paths)) ?? {};
  return order<T>(paths.socket, path, body, atPace(timeoutMs, answerMs));
}

/** A limit grows with the time that the agent may take for an answer. */
function atPace(ms: number, answerMs: number): number {
  return ms * Math.max(1, answerMs / ANSWER_MS);
}

/**
 * Print a document for programs, or its text for people.
 *
 * @throws AgentError `agent.strange-answer` for a document that cannot be put into words: it may be another version's
 */
export function printResult<T>(
  { print }: Context,
  { json }: Options,
  document: T,
  text: (document: T) => string,
): void {
  print('stdout', `${json ? JSON.stringify(document, undefined, 2) : inWords(document, text)}\n`);
}

function inWords<T>(document: T, text: (document: T) => string): string {
  try {
    return text(document).trimEnd();
  } catch (cause) {
    throw new AgentError({
      code: 'agent.strange-answer',
      exit: 'notRunning',
      message: 'the agent sent an answer that this program cannot read',
      evidence: String(cause),
      fix: 'the agent may have another version: systemctl restart node-agent; --json prints the answer',
      cause,
    });
  }
}

/** `  label    value` for each row that has a value. */
export function rows(entries: readonly (readonly [string, string | undefined])[]): string {
  return entries
    .filter(([, value]) => value !== undefined)
    .map(([label, value]) => `  ${label.padEnd(10)} ${value}`)
    .join('\n');
}
