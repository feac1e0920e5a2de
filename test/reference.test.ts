/** Completion and man pages of both programs, in the real shells and in mandoc. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { after, test } from 'node:test';
import { SHELLS, type Shell } from '../agent/interface/cli/reference/completion.ts';
import { COMMANDS } from '../agent/program/commands.ts';
import { runCli } from '../build/cli/testing/run-cli.ts';
import { run } from '../build/host.ts';
import { manual } from '../image-layers/manual/layer.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'cos-reference.'));
after(() => rmSync(folder, { recursive: true }));
writeFileSync(path.join(folder, 'my lab.yaml'), '');

const inImage = (part: string) => manual.files.find((file) => file.path.includes(part))?.text ?? '';

/** What is typed before the tab key, and the line after it. */
const TYPED = [
  ['clusteros-build ro', 'clusteros-build rollout'],
  ['clusteros-build --definition cluster cluster u', 'clusteros-build --definition cluster cluster up'],
  ['clusteros-build cluster up --sub', 'clusteros-build cluster up --subnet'],
  ['clusteros-build cluster up --js', 'clusteros-build cluster up --json'],
  ['clusteros-build boot --firmware se', 'clusteros-build boot --firmware secureboot'],
  ['clusteros-build boot --firmware=u', 'clusteros-build boot --firmware=uefi'],
  ['clusteros-build image --target do', 'clusteros-build image --target docker'],
  ['clusteros-build plan --definition my', 'clusteros-build plan --definition my\\ lab.yaml'],
  ['clusteros-build boot --nodes my', 'clusteros-build boot --nodes my'],
  ['node-agent user key a', 'node-agent user key add'],
  ['node-agent token create --tt', 'node-agent token create --ttl'],
  ['node-agent snapshot save my', 'node-agent snapshot save my\\ lab.yaml'],
  ['node-agent before-s', 'node-agent before-s'],
] as const;

/** How each shell starts, loads the scripts, and writes its line to a file at Ctrl-T. */
const SESSIONS: Readonly<Record<Shell, readonly [start: string, setUp: string]>> = {
  bash: [
    'bash --norc',
    `. ./builder; . ./agent; bind -x '"\\C-t": echo "$READLINE_LINE" >>lines; READLINE_LINE='`,
  ],
  zsh: [
    'zsh -f',
    `cp agent _node-agent; fpath+=($PWD); autoload compinit; compinit -u -D; . ./builder
    note() { print -r -- $BUFFER >>lines; BUFFER= }; zle -N note; bindkey -e '^T' note`,
  ],
  fish: [
    'fish --no-config',
    `source builder; source agent; set fish_autosuggestion_enabled 0
    bind \\ct 'commandline >>lines; commandline ""'`,
  ],
};

/** Types its arguments into a terminal, and waits for each line (zshmodules(1), zsh/zpty). */
const TYPIST = `zmodload zsh/zpty zsh/zselect
await() { until [[ -e lines && $(wc -l <lines) -ge $1 ]]; do while zpty -rt shell _; do :; done; zselect -t 2; done }
zpty -b shell $1; shift
zpty -w shell 'source ./set-up; echo >lines'; await $((count = 1))
for line; do zpty -wn shell $line$'\\t\\C-t'; await $((++count)); done
zpty -d shell`;

for (const shell of SHELLS) {
  test(`${shell} completes commands, options, choices and files of both programs`, async () => {
    const [start, setUp] = SESSIONS[shell];
    const builder = (await runCli('completion', shell)).stdout;
    for (const [name, text] of Object.entries({ builder, agent: inImage(`/${shell}`), 'set-up': setUp }))
      writeFileSync(path.join(folder, name), text);
    rmSync(path.join(folder, 'lines'), { force: true });
    await run(['zsh', '-fc', TYPIST, 'zsh', start, ...TYPED.map(([typed]) => typed)], {
      cwd: folder,
      env: { HOME: folder, TERM: 'dumb' },
      timeoutMs: 120_000,
    });
    const lines = readFileSync(path.join(folder, 'lines'), 'utf8').trim().split(/ *\n+/);
    assert.deepEqual(
      lines,
      TYPED.map(([, completed]) => completed),
    );
  });
}

async function rendered(page: string): Promise<string> {
  // The pages have no date: it would change every image.
  const { stdout: faults } = await run(
    ['sh', '-c', 'mandoc -T lint -W warning | grep -v "missing date" || true'],
    { input: page },
  );
  assert.equal(faults, '');
  const { stdout } = await run(['mandoc', '-T', 'ascii', '-O', 'width=200'], { input: page });
  return stdout.replaceAll(/.[\b]/g, '');
}

test("the agent's man page has every listed command with its options and examples", async () => {
  const text = await rendered(inImage('/man1/'));
  for (const { name, hidden = false, examples, options = [] } of COMMANDS.flatMap(({ rows }) => rows)) {
    assert.equal(text.includes(`node-agent ${name} [options]`), !hidden, name);
    for (const part of hidden ? [] : [...examples, ...options.map(([flags]) => flags)])
      assert.ok(text.includes(part), part);
  }
  assert.equal(text.match(/EXIT STATUS|Exit codes/g)?.length, 1);
});

test("the builder's man page is up to date, and names the program without npx", async () => {
  const { stdout } = await runCli('manual');
  const text = await rendered(stdout);
  assert.match(text, /^ +sudo clusteros-build flash /m);
  assert.match(text, /^ +clusteros-build cluster up --nodes 3/m);
  assert.doesNotMatch(text, /npx|\.mjs/);
  const stored = readFileSync(path.join(import.meta.dirname, '../docs/clusteros-build.1'), 'utf8');
  assert.ok(stored === stdout, 'docs/clusteros-build.1 is outdated; run: npm run schema');
});
