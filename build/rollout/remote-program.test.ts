import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { run, tryRun } from '../host.ts';
import { type RemoteProgram, readEnd, remoteText, wholeText } from './remote-program.ts';

const MARK = 'clusteros-test';

/** What sh(1) makes of it, with an input that stays open as long as it runs. */
async function end(program: RemoteProgram, text = remoteText(program, MARK)) {
  const { stdout } = await run(['/bin/sh', '-s'], {
    feed: async (write, closed) => {
      await write(Buffer.from(text));
      await closed;
    },
  });
  return readEnd(stdout, MARK);
}

test('arguments and input arrive as they are, whatever is in them', async () => {
  const args = ["it's", '$HOME `id`', 'two\nlines', ''];
  const input = `it's $HOME\n\\ \`id\``;
  const script = 'printf "%s|" "$@"; cat; exit 3';
  assert.deepEqual(await end({ script, args, input, whenAlone: 'finish' }), {
    began: true,
    exitCode: 3,
    stdout: `${args.join('|')}|${input}\n`,
  });
});

test('a program that arrives only in part is not begun', async () => {
  const text = remoteText({ script: 'echo changed', whenAlone: 'finish' }, MARK);
  for (const part of [0.3, 0.6, 0.95]) {
    const { stdout } = await run(['/bin/sh', '-c', '/bin/sh -s || true'], {
      input: text.slice(0, text.length * part),
    });
    assert.equal(stdout, '');
  }
});

test('without its connection a look is ended, and a change is finished', async () => {
  const outcome = async (whenAlone: 'end' | 'finish', seconds: number) => {
    const text = remoteText({ script: `sleep ${seconds}; echo done`, whenAlone }, MARK);
    const { stdout } = await run(['/bin/sh', '-s'], { input: text });
    return readEnd(stdout, MARK);
  };
  assert.equal((await outcome('end', 30)).exitCode, 143);
  assert.deepEqual(await outcome('finish', 1), { began: true, exitCode: 0, stdout: 'done\n' });
});

test('a change that writes to a lost connection is finished all the same', async () => {
  using folder = mkdtempDisposableSync(path.join(tmpdir(), 'cos-remote-'));
  const file = path.join(folder.path, 'done');
  // More than a pipe holds, and nobody reads it.
  const script = 'set -e; seq 100000; seq 100000 >&2; echo done >"$1"';
  const program = { script, args: [file], whenAlone: 'finish' } as const;
  for (const text of [remoteText(program, MARK), wholeText(program)]) {
    await run(['/bin/sh', '-c', '/bin/sh -s 2>&1 | head -n 1'], { input: text });
    assert.equal(readFileSync(file, 'utf8'), 'done\n');
    rmSync(file);
  }
});

test('output and errors of a change stay apart, and its input is a pipe, also in bash', async () => {
  const program = { script: 'stat -L -c %F /dev/stdin; echo oh >&2', input: 'k'.repeat(1e6) };
  for (const shell of ['/bin/sh', 'bash']) {
    const { stdout, stderr } = await run([shell, '-s'], { input: wholeText(program) });
    assert.deepEqual([stdout.trim(), stderr.trim()], ['fifo', 'oh']);
  }
});

test('a whole text ends with the exit code of its program, and a part of it does nothing', async () => {
  const text = wholeText({ script: 'cat; printf %s "$1"; exit 3', args: ["it's"], input: '$HOME' });
  const sh = (input: string) => tryRun(['/bin/sh', '-s'], { input });
  const { exitCode, stdout } = await sh(text);
  assert.deepEqual([exitCode, stdout], [3, "$HOME\nit's"]);
  for (const part of [0.3, 0.6, 0.95]) assert.equal((await sh(text.slice(0, text.length * part))).stdout, '');
});
