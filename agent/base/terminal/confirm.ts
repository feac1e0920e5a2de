import { AgentError } from '../errors.ts';
import { terminal } from '../host.ts';

export interface Question {
  /** What is about to happen, as sentences. */
  readonly about: string;
  /** Details that the operator needs to decide. */
  readonly more?: () => Promise<string>;
  /** The command that confirms with `--yes`. */
  readonly command: string;
}

/** Where a command speaks. */
export interface Speaker {
  /** False: nobody reads any more. */
  readonly print: (stream: 'stdout' | 'stderr', text: string) => unknown;
  /** Answers questions; the terminal when absent. */
  readonly asker?: Asker;
}

/** The terminal to ask on; another in tests. */
export interface Asker {
  readonly isInteractive: () => boolean;
  readonly askLine: (question: string) => Promise<string>;
}

/**
 * Continue only if the operator confirmed, by `--yes` or on the terminal.
 *
 * @throws AgentError `confirm.needed` without a terminal, `confirm.declined`
 */
export async function confirm(
  { print, asker = terminal }: Speaker,
  yes: boolean | undefined,
  { about, more, command }: Question,
): Promise<void> {
  if (yes) return;
  if (!asker.isInteractive()) {
    throw new AgentError({
      code: 'confirm.needed',
      exit: 'usage',
      message: 'confirmation required, but there is no terminal',
      evidence: about,
      fix: `run ${command} --yes`,
    });
  }
  print('stderr', `${more === undefined ? '' : `${await more()}\n`}${about}\n`);
  if (await isYes({ asker }, 'Continue? [y/N] ')) return;
  throw new AgentError({ code: 'confirm.declined', exit: 'notDone', message: 'nothing was done' });
}

/** One question on the terminal; only yes counts as yes. */
export async function isYes(
  { asker = terminal }: Pick<Speaker, 'asker'>,
  question: string,
): Promise<boolean> {
  return /^y(es)?$/i.test((await asker.askLine(question)).trim());
}
