import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { warnOfGit } from '../../agent/interface/cli/out-of-git.ts';
import { ignoreLines } from './init.ts';
import { ignoreAllIn, keepOutOfGit } from './out-of-git.ts';

const NAME = "sub/rack [1]'s *.iso";

function folderWithSecret(t: TestContext, { git: isRepository = true, init = false } = {}) {
  const top = realpathSync(mkdtempSync(path.join(tmpdir(), 'out-of-git.')));
  t.after(() => rmSync(top, { recursive: true, force: true }));
  const git = (...words: string[]) =>
    execFileSync('git', ['-C', top, ...words], { encoding: 'utf8', stdio: 'pipe' });
  const file = path.join(top, NAME);
  mkdirSync(path.dirname(file));
  writeFileSync(file, 'secret');
  if (isRepository) git('init');
  if (init) writeFileSync(path.join(top, '.gitignore'), ignoreLines(Buffer.alloc(0), '.gitignore'));
  const said = async () => {
    const notes: string[] = [];
    await keepOutOfGit(file, 'the seed', (line) => notes.push(line));
    return notes.join('\n');
  };
  return { top, file, git, said, isTaken: () => `${git('add', '.')}${git('ls-files')}`.includes('rack') };
}

test('in a folder of init a secret is ignored, also before there is a repository', async (t) => {
  for (const git of [true, false]) {
    const it = folderWithSecret(t, { git, init: true });
    assert.match(await it.said(), /^clusteros: added \/sub\/rack.* to .*\.gitignore/);
    assert.equal(await it.said(), '');
    it.git('init');
    assert.equal(it.isTaken(), false);
  }
});

test('in another work tree a warning has a command that keeps the secret out, tracked or not', async (t) => {
  for (const tracked of [false, true]) {
    const it = folderWithSecret(t);
    if (tracked) it.git('add', '.');
    const [warning, command = ''] = (await it.said()).split('; run: ');
    assert.match(warning ?? '', tracked ? /git tracks it$/ : /git does not ignore it$/);
    execFileSync('sh', ['-c', command]);
    assert.equal(it.isTaken(), false);
    assert.equal(await it.said(), '');
  }
});

test('outside a work tree, and in a folder of our own, there is no warning', async (t) => {
  assert.equal(await folderWithSecret(t, { git: false }).said(), '');
  const it = folderWithSecret(t);
  await ignoreAllIn(path.dirname(it.file));
  assert.equal(await it.said(), '');
  assert.equal(it.isTaken(), false);
});

test("root asks git as the work tree's owner, and leaves that user's .gitignore alone", {
  skip: process.getuid?.() !== 0 && 'needs root',
}, async (t) => {
  const it = folderWithSecret(t, { init: true });
  const ignore = path.join(it.top, '.gitignore');
  const before = readFileSync(ignore, 'utf8');
  execFileSync('chown', ['-R', '12345', it.top]);
  assert.match(await it.said(), /git does not ignore it/);
  assert.equal(readFileSync(ignore, 'utf8'), before);
  writeFileSync(ignore, '*.iso\n');
  assert.equal(await it.said(), '');
});

test('the agent warns of a secret that it wrote into a work tree, and of no other', async (t) => {
  for (const git of [true, false]) {
    const said: string[] = [];
    await warnOfGit({ print: (_, text) => void said.push(text) }, folderWithSecret(t, { git }).file);
    assert.equal(/git work tree/.test(said.join()), git);
  }
});
