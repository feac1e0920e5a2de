import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { serve } from '../rootfs/testing/archive.ts';
import { download } from './download.ts';

const CONTENT = randomBytes(3_000_000);
const SHA256 = createHash('sha256').update(CONTENT).digest('hex');

async function fetched(
  t: TestContext,
  answer: RequestListener,
  { signal = new AbortController().signal, pauseMs = 10 } = {},
) {
  const folder = mkdtempSync(path.join(tmpdir(), 'download-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const file = path.join(folder, 'file');
  const seen: number[] = [];
  const sha256 = await download(await serve(t, answer), file, {
    signal,
    onProgress: ({ done, total }) => void seen.push(done, total),
    silenceMs: 300,
    pauseMs,
  });
  return { sha256, bytes: readFileSync(file), seen };
}

/** Sends from the offset of the request, and no more than `most` bytes on one connection. */
function inPieces(most: number, cut: (response: Parameters<RequestListener>[1]) => void): RequestListener {
  return ({ headers }, response) => {
    const from = Number(/^bytes=(\d+)-/.exec(headers.range ?? '')?.[1] ?? 0);
    const range = { 'content-range': `bytes ${from}-${CONTENT.length - 1}/${CONTENT.length}` };
    response.writeHead(headers.range === undefined ? 200 : 206, {
      'content-length': CONTENT.length - from,
      ...(headers.range === undefined ? {} : range),
    });
    const piece = CONTENT.subarray(from, from + most);
    response.write(piece, () => {
      if (from + piece.length < CONTENT.length) cut(response);
      else response.end();
    });
  };
}

test('a download goes on where its connection broke, as often as that happens', async (t) => {
  const { sha256, bytes, seen } = await fetched(
    t,
    inPieces(300_000, (response) => setTimeout(() => response.destroy(), 20)),
  );
  assert.equal(sha256, SHA256);
  assert.ok(bytes.equals(CONTENT));
  assert.deepEqual(seen.slice(-2), [CONTENT.length, CONTENT.length]);
});

test('a connection that falls silent is replaced by another one', async (t) => {
  const { sha256 } = await fetched(
    t,
    inPieces(1_000_000, () => undefined),
  );
  assert.equal(sha256, SHA256);
});

test('a request to a busy server is retried, and one for a missing file is not', async (t) => {
  let asked = 0;
  const { sha256 } = await fetched(t, (_, response) => {
    asked++;
    if (asked < 3) response.writeHead(503).end('busy');
    else response.end(CONTENT);
  });
  assert.equal(sha256, SHA256);
  asked = 0;
  const absent: RequestListener = (_, response) => {
    asked++;
    response.writeHead(404).end();
  };
  await assert.rejects(fetched(t, absent), { code: 'network.status', message: /HTTP 404$/ });
  assert.equal(asked, 1);
});

test('a server that brings nothing is given up, with its last answer', async (t) => {
  await assert.rejects(
    fetched(t, (_, response) => void response.writeHead(503).end()),
    { code: 'network.status', message: /HTTP 503$/ },
  );
  await assert.rejects(
    fetched(t, (_, response) => void response.destroy()),
    { code: 'network.unreachable' },
  );
});

test('a file that the disk has no room for is refused before it is fetched', async (t) => {
  const huge: RequestListener = (_, response) => {
    response.writeHead(200, { 'content-length': 2 ** 50 }).write('x');
  };
  await assert.rejects(fetched(t, huge), { code: 'disk.full', message: /1073741824 MiB required/ });
});

test('a stop ends a download at once, also between two connections', async (t) => {
  for (const begun of [Buffer.alloc(0), CONTENT.subarray(0, 10)]) {
    const stop = new AbortController();
    const breaking: RequestListener = (_, response) => {
      setTimeout(() => stop.abort(), 50);
      if (begun.length === 0) response.destroy();
      else
        response
          .writeHead(200, { 'content-length': CONTENT.length })
          .write(begun, () => void response.destroy());
    };
    const start = performance.now();
    const { signal } = stop;
    await assert.rejects(fetched(t, breaking, { signal, pauseMs: 60_000 }), { code: 'interrupted' });
    assert.ok(performance.now() - start < 20_000);
  }
});
