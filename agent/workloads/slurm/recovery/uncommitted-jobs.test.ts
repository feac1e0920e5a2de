import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import type { View } from '../../../cluster/engine/controller.ts';
import { COMPLETED_HERE } from '../jobs-here.ts';
import { askForAllJobs } from './nodes.ts';
import { readLost } from './record.ts';
import { scriptsAside } from './scripts.ts';
import { completedHere, fetchLeft, LEFT_BEHIND, leftHere, listLeft } from './uncommitted-jobs.ts';

/** For one answer, and for two. */
const [SMALL, LARGE] = [20_000, 80_000];

test('a new controller fetches the jobs that only the former one had accepted, once its agent is back', async (t) => {
  const root = mkdtempSync(path.join(tmpdir(), 'slurm-left.'));
  t.after(() => rmSync(root, { recursive: true }));
  const [former, next] = [path.join(root, 'former'), path.join(root, 'next')];
  const folder = (job: number) => path.join(former, `hash.${job % 10}`, `job.${job}`);
  for (const job of [7, 8, 9, 10, 11, 12, 13]) {
    mkdirSync(folder(job), { recursive: true });
    writeFileSync(path.join(folder(job), 'script'), `${job}\0`.padEnd(job === 10 ? LARGE : SMALL, '#'));
    writeFileSync(path.join(folder(job), 'environment'), `of ${job}`);
  }
  const ended = 'JobId=8 UserId=alice(20001) Name=job JobState=COMPLETED EndTime=2026-12-18T15:00:00 \n';
  writeFileSync(
    path.join(former, 'ended.log'),
    ended + ended.replace('=8', '=13').replace('COMPLETED', 'NODE_FAIL'),
  );
  const members = ['a', 'b'].map((id) => ({ id, status: 'alive' }));
  const ownCard = { body: Buffer.from('{"id":"a"}').toString('base64') };
  const known: Record<string, unknown> = { gossip: { members }, ownCard };
  let refusals = 4;
  const context = {
    view: { get: (name: string) => known[name] } as unknown as View,
    ask: async (kind: string, nodes: readonly string[] = [], body?: unknown) => {
      assert.deepEqual([kind, nodes], [LEFT_BEHIND, ['b']]);
      if (refusals-- > 0) return [];
      return [JSON.parse(JSON.stringify(await leftHere(former, body)))];
    },
  };
  await fetchLeft({ ...context, recovery: t.signal }, next, 7);
  const found = await scriptsAside(next);
  assert.deepEqual(
    found.map(({ job }) => job),
    ['9', '10', '11', '12', '13'],
  );
  const sizes = found.map((it) => readFileSync(path.join(it.folder, 'script')).length);
  assert.deepEqual(
    sizes,
    [SMALL, 0, SMALL, SMALL, 0],
    'one that is too large, or failed with a node, is listed as lost',
  );
});

test('jobs of a former controller that returns after the recovery are listed as lost', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'slurm-left.'));
  t.after(() => rmSync(folder, { recursive: true }));
  const former = { id: 'b', status: 'failed' };
  const context = {
    view: { get: (name: string) => (name === 'gossip' ? { members: [former] } : undefined) } as View,
    ask: async () => [[{ job: '8' }]],
  };
  const unasked = await listLeft(context, folder, await fetchLeft(context, folder, 7));
  assert.deepEqual([unasked.nodes, await readLost(folder)], [['b'], []]);
  former.status = 'alive';
  assert.deepEqual((await listLeft(context, folder, unasked)).nodes, []);
  assert.deepEqual(
    (await readLost(folder)).map(({ was, now }) => [was, now]),
    [['8', undefined]],
  );
});

test('a success that only the former controller saw counts as the end of the job', async (t) => {
  const former = mkdtempSync(path.join(tmpdir(), 'slurm-left.'));
  t.after(() => rmSync(former, { recursive: true }));
  const line = (job: number, state: string, time: string) =>
    `JobId=${job} JobState=${state} EndTime=2026-12-18T${time} \n`;
  const log = [
    line(6, 'COMPLETED', '14:00:00'),
    line(7, 'COMPLETED', '15:00:00'),
    line(8, 'NODE_FAIL', '15:00:00'),
  ];
  writeFileSync(path.join(former, 'ended.log'), log.join(''));
  const context = {
    view: { get: () => ({ members: [{ id: 'b', status: 'alive' }] }) } as unknown as View,
    ask: async (kind: string) =>
      kind === COMPLETED_HERE ? [await completedHere(former, Date.parse('2026-12-18T15:00:10Z'))] : [{}],
  };
  assert.deepEqual([...(await askForAllJobs(context, { sinceMs: 30_000 })).ended], ['7']);
});
