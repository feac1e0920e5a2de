/**
 * Two kinds of failure on a node. An {@link AgentError} is for the administrator: it says what failed, shows the
 * evidence and names the fix. Everything else is an internal error.
 */

/** Exit codes of `node-agent`; printed by `--help`. */
export const EXIT_CODES = {
  ok: { code: 0, meaning: 'done' },
  internal: { code: 1, meaning: 'internal error; please report it with this output' },
  usage: { code: 2, meaning: 'invalid command line or configuration' },
  refused: { code: 3, meaning: 'the identity or a key was refused; nothing has been replaced' },
  notDone: { code: 4, meaning: 'nothing was done: the cluster cannot do it now, or it was not confirmed' },
  storage: { code: 5, meaning: 'a file or folder could not be read or written' },
  notRunning: { code: 6, meaning: 'the agent is not running, or does not answer' },
  alreadyRunning: { code: 7, meaning: 'another agent is running on this node' },
} as const;

export type ExitName = keyof typeof EXIT_CODES;

export interface Problem<Exit extends string = ExitName> {
  /** Stable, for scripts and tests: `identity.mode`, `config.invalid`. */
  readonly code: string;
  /** What happened, one sentence, without a full stop. Never a secret. */
  readonly message: string;
  /** What was seen: the end of a program's output, the offending line. */
  readonly evidence?: string | undefined;
  /** What to do next, in the imperative. */
  readonly fix?: string | undefined;
  readonly exit: Exit;
  readonly cause?: unknown;
}

/** A failure that somebody can fix; both programs have their own kind. */
export class Fault<Exit extends string> extends Error {
  readonly code: string;
  readonly evidence: string | undefined;
  readonly fix: string | undefined;
  readonly exit: Exit;

  constructor(problem: Problem<Exit>) {
    super(problem.message, { cause: problem.cause });
    this.code = problem.code;
    this.evidence = problem.evidence;
    this.fix = problem.fix;
    this.exit = problem.exit;
  }
}

/** A failure that the administrator of the node can fix. */
export class AgentError extends Fault<ExitName> {
  override name = 'AgentError';
}

/**
 * Whether it is a failure that the caller can handle.
 *
 * @param codes of {@link AgentError} or of the system (`ENOENT`); `etcd.` stands for all that begin so
 */
export function isExpected(error: unknown, ...codes: readonly string[]): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  if (typeof code !== 'string') return false;
  return codes.some((known) => (known.endsWith('.') ? code.startsWith(known) : code === known));
}

/** For `.catch()`: turns an expected failure into undefined, and throws any other. @throws the error */
export function expected(error: unknown, ...codes: readonly string[]): undefined {
  if (!isExpected(error, ...codes)) throw error;
}

export function exitCodeOf(error: unknown): number {
  return error instanceof AgentError ? EXIT_CODES[error.exit].code : EXIT_CODES.internal.code;
}

export function describeError(error: unknown): string {
  return describeFault('node-agent', error instanceof AgentError ? error : undefined, error);
}

/**
 * The text for a terminal: message, indented evidence, fix. An internal error includes its stack.
 *
 * @param known the error, if it is one of the program's own kind
 */
export function describeFault(program: string, known: Fault<string> | undefined, error: unknown): string {
  if (known === undefined) {
    const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return `${program}: internal error; please report it with this output\n${indent(text)}`;
  }
  const parts = [`${program}: ${known.message}`];
  if (known.evidence) parts.push(indent(known.evidence));
  if (known.fix) parts.push(`  fix: ${known.fix}`);
  return parts.join('\n');
}

/** The same for `--json`. */
export function errorAsJson(error: unknown): Record<string, unknown> {
  if (!(error instanceof AgentError)) {
    return { code: 'internal', message: error instanceof Error ? error.message : String(error) };
  }
  return { code: error.code, message: error.message, evidence: error.evidence, fix: error.fix };
}

function indent(text: string): string {
  return text.trimEnd().replace(/^/gm, '  ');
}
