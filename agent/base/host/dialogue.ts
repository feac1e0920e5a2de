import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import type { Readable, Writable } from 'node:stream';
import { AgentError } from '../errors.ts';
import { createSplitter } from './line-splitter.ts';
import { notStarted, PROGRAM_ENVIRONMENT, timedOut } from './programs.ts';

/** A small program that stays, and answers one line after the other. It ends with this process, however that ends. */
export interface Dialogue {
  /**
   * One question at a time. After a failure the next one starts the program again.
   *
   * @returns the lines of the answer, which ends with a line `.`
   * @throws AgentError `program.missing`, `program.timeout`, `program.ended`
   */
  ask(line: string, timeoutMs?: number): Promise<readonly string[]>;
  end(): void;
}

const END = '.';
const LONGEST_LINE = 64 * 1024;
/** Of one answer. Further lines are dropped: the program may be a user's. */
const MOST_LINES = 100;

/** To start a program from a process as large as this one costs more processor time than most programs need. */
export function createDialogue(argv: readonly [string, ...string[]]): Dialogue {
  let child: ChildProcessByStdio<Writable, Readable, null> | undefined;
  let hear = (_line: string) => {};
  let fail = (_error: AgentError) => {};

  const end = () => {
    child?.kill('SIGKILL');
    child = undefined;
  };

  const start = () => {
    const [program, ...args] = argv;
    const one = spawn(program, args, {
      ...{ env: PROGRAM_ENVIRONMENT, cwd: '/' },
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    const over = (error: AgentError) => {
      if (child !== one) return;
      child = undefined;
      fail(error);
    };
    // Only a question under way keeps this process from its end: its limit does.
    one.unref();
    for (const pipe of [one.stdin, one.stdout] as unknown as Socket[]) pipe.unref();
    const splitter = createSplitter(LONGEST_LINE);
    one.stdout.on('data', (chunk: Buffer) => {
      if (child === one) for (const line of splitter.push(chunk)) hear(line);
    });
    // The program has ended, and `close` reports that.
    one.stdin.on('error', () => {});
    one.once('error', (cause) => over(notStarted(program, cause)));
    one.once('close', () => over(new AgentError(ENDED)));
    return one;
  };

  return {
    ask: (line, timeoutMs = 10_000) =>
      new Promise((resolve, reject) => {
        const lines: string[] = [];
        const settle = (how: () => void) => {
          clearTimeout(limit);
          [hear, fail] = [() => {}, () => {}];
          how();
        };
        const limit = setTimeout(() => {
          end();
          fail(timedOut(argv, timeoutMs, lines.join('\n')));
        }, timeoutMs);
        hear = (said) => {
          if (said === END) settle(() => resolve(lines));
          else if (lines.length < MOST_LINES) lines.push(said);
        };
        fail = (error) => settle(() => reject(error));
        child ??= start();
        child.stdin.write(`${line}\n`);
      }),
    end,
  };
}

const ENDED = {
  code: 'program.ended',
  exit: 'internal',
  message: 'the program exited before it answered',
} as const;
