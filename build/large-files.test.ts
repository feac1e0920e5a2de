import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { freshFolder } from './assemble/testing/images.ts';
import { openCache } from './cache.ts';
import type { LargeFile } from './definition/plan.ts';
import { assertUnchanged, findLargeFiles } from './large-files.ts';
import { silentProgress } from './progress.ts';
import { serve } from './rootfs/testing/archive.ts';

const CONTENT = 'a program';
const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
const EXPECTED = { sha256: sha256(CONTENT), setBy: 'the release v1' };

const wanted = (source: string, more: Partial<LargeFile> = {}): LargeFile => ({
  path: '/usr/lib/program',
  mode: 0o755,
  source,
  setting: 'k3s.binary',
  expected: EXPECTED,
  ...more,
});

async function finder(t: TestContext) {
  const cache = await openCache(path.join(freshFolder(t), 'cache'), () => undefined);
  const options = { cache, signal: new AbortController().signal, progress: silentProgress };
  return async (...files: readonly LargeFile[]) => await findLargeFiles(files, options);
}

test('a file is fetched once, and again only when its copy is damaged', async (t) => {
  const find = await finder(t);
  let asked = 0;
  const url = await serve(t, (_, response) => {
    asked++;
    response.end(CONTENT);
  });
  for (const times of [1, 1]) {
    const [found] = await find(wanted(url));
    assert.equal(readFileSync(found?.file ?? '', 'utf8'), CONTENT);
    assert.deepEqual([found?.sha256, found?.bytes, asked], [EXPECTED.sha256, CONTENT.length, times]);
  }
  const [found] = await find(wanted(url));
  writeFileSync(found?.file ?? '', 'A program');
  await find(wanted(url));
  assert.equal(readFileSync(found?.file ?? '', 'utf8'), CONTENT);
  assert.equal(asked, 2);
});

test('another file than expected is refused, and is not kept', async (t) => {
  const find = await finder(t);
  const answers = ['another program', '<!DOCTYPE html><title>Please log in</title>', CONTENT];
  const url = await serve(t, (_, response) => void response.end(answers.shift()));
  await assert.rejects(find(wanted(url)), {
    code: 'download.digest',
    exit: 'untrusted',
    message: /not the expected file for k3s\.binary/,
    evidence: `sha256   ${sha256('another program')}\nexpected ${EXPECTED.sha256}, by the release v1`,
    fix: /^set k3s\.binary to the right file.*correct k3s\.version and k3s\.sha256/,
  });
  await assert.rejects(find(wanted(url)), { code: 'download.page', fix: /log in with a browser/ });
  assert.equal((await find(wanted(url)))[0]?.sha256, EXPECTED.sha256);
});

test('a file that cannot be fetched is reported with its setting and what to do', async (t) => {
  const find = await finder(t);
  const url = await serve(t, (_, response) => void response.writeHead(404).end());
  await assert.rejects(find(wanted(url)), {
    code: 'download.failed',
    exit: 'network',
    message: /^cannot fetch k3s\.binary: http:.* returned HTTP 404$/,
    fix: /https_proxy.*set k3s\.binary to its path/,
  });
});

test('a download uses the proxy of the environment', async (t) => {
  const asked: (string | undefined)[] = [];
  const proxy = await serve(t, ({ url }, response) => {
    asked.push(url);
    response.end(CONTENT);
  });
  const before = process.env.http_proxy;
  process.env.http_proxy = new URL(proxy).origin;
  t.after(() => {
    if (before === undefined) delete process.env.http_proxy;
    else process.env.http_proxy = before;
  });
  const source = 'http://github.example/v1.2.3%2Bk3s1/k3s';
  await (await finder(t))(wanted(source));
  assert.deepEqual(asked, [source]);
});

test("the operator's own file is compared too, and stays where it is", async (t) => {
  const find = await finder(t);
  const file = path.join(freshFolder(t), 'k3s');
  writeFileSync(file, CONTENT);
  const found = await find(wanted(file), wanted(file, { expected: undefined }));
  assert.deepEqual(
    found.map((each) => each.file),
    [file, file],
  );
  await assertUnchanged(found);
  writeFileSync(file, 'another program');
  await assert.rejects(find(wanted(file)), { code: 'download.digest' });
  await assert.rejects(assertUnchanged(found), { code: 'file.changed' });
});
