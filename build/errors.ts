/**
 * The two families of failure and the exit codes that they become.
 *
 * An {@link OperatorError} is something that the operator can fix: it says what happened, shows
 * the evidence and names the fix. Any other exception is an internal error, reported with its stack.
 */

import { type Problem as AnyProblem, describeFault, Fault } from '../agent/base/errors.ts';

/** Exit codes of `clusteros-build`; printed by `--help`, so keep the texts short. */
export const EXIT_CODES = {
  ok: { code: 0, meaning: 'done' },
  internal: { code: 1, meaning: 'internal error; please report it with this output' },
  usage: { code: 2, meaning: 'the command line, the definition or a key file is wrong' },
  missing: { code: 3, meaning: 'a host program or file is missing (see clusteros-build doctor --fix)' },
  network: { code: 4, meaning: 'a mirror or another machine could not be reached' },
  storage: { code: 5, meaning: 'a file or folder could not be read or written, or the disk is full' },
  command: { code: 6, meaning: 'an external program failed; its last output is shown' },
  boot: { code: 7, meaning: 'a virtual machine or a check did not reach the expected state' },
  untrusted: {
    code: 8,
    meaning: 'an artifact is damaged, is not signed by the key, or is not what was built',
  },
  interrupted: { code: 130, meaning: 'stopped by Ctrl-C; partial results were removed' },
} as const;

export type ExitName = keyof typeof EXIT_CODES;

export type Problem = Omit<AnyProblem<ExitName>, 'exit'> & {
  /** `usage` unless given. */
  readonly exit?: ExitName | undefined;
};

/** A failure that the operator can fix. */
export class OperatorError extends Fault<ExitName> {
  override name = 'OperatorError';

  constructor(problem: Problem) {
    super({ ...problem, exit: problem.exit ?? 'usage' });
  }
}

/** The exit code for whatever was thrown. */
export function exitCodeOf(error: unknown): number {
  return error instanceof OperatorError ? EXIT_CODES[error.exit].code : EXIT_CODES.internal.code;
}

/** The text for a terminal: message, evidence indented, fix last. An internal error keeps its stack. */
export function describeError(error: unknown): string {
  return describeFault('clusteros', error instanceof OperatorError ? error : undefined, error);
}

/** The same as a JSON document, for `--json`. */
export function errorAsJson(error: unknown): Record<string, unknown> {
  if (!(error instanceof OperatorError)) {
    return {
      code: 'internal',
      exit: exitCodeOf(error),
      message: error instanceof Error ? error.message : String(error),
    };
  }
  const { code, message, evidence, fix } = error;
  return { code, exit: exitCodeOf(error), message, evidence, fix };
}
