import { spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline/promises';
import { Writable } from 'node:stream';

/** Whether there is an interactive terminal. */
export function isInteractive(): boolean {
  return process.stdin.isTTY === true && process.stderr.isTTY === true;
}

/** One line from the person at the terminal, without its line break; '' when the input ends. */
export async function askLine(question: string): Promise<string> {
  const reader = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return await new Promise<string>((resolve) => {
      reader.once('close', () => resolve(''));
      reader.question(question).then(resolve, () => resolve(''));
    });
  } finally {
    reader.close();
  }
}

/** Lines that nobody else may read: not shown at the terminal. Without one, the first lines of standard input. */
export async function askSecrets(questions: readonly string[]): Promise<string[]> {
  const interactive = isInteractive();
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({
    input: process.stdin,
    output: silent,
    terminal: interactive,
    historySize: 0,
  });
  const lines = reader[Symbol.asyncIterator]();
  const answers: string[] = [];
  try {
    for (const question of questions) {
      if (interactive) process.stderr.write(question);
      const { value, done } = await lines.next();
      if (interactive) process.stderr.write('\n');
      if (done) break;
      answers.push(value);
    }
    return questions.map((_, at) => answers[at] ?? '');
  } finally {
    reader.close();
  }
}

/**
 * Give the terminal to an editor until it exits.
 *
 * @param editor a command with its options, as `$EDITOR` has it; the system's editor when absent
 * @returns whether it succeeded
 */
export function runEditor(editor: string | undefined, file: string): boolean {
  const command = editor || '"$(command -v editor || command -v nano || echo vi)"';
  return spawnSync('/bin/sh', ['-c', `${command} "$1"`, 'sh', file], { stdio: 'inherit' }).status === 0;
}
