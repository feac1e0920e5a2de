import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { View } from '../../../cluster/engine/controller.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { stateFolder } from '../programs.ts';
import { recordGap } from '../recovery/gaps.ts';
import { recordLost } from '../recovery/record.ts';
import type { Submission } from '../submission.ts';
import { receiptAnswers } from './answers.ts';
import { createHandOver } from './hand-over.ts';
import { CLAIMS_HERE, SUBMIT_HERE } from './messages.ts';
import { createOffers } from './offers.ts';
import { submissionInReceipt } from './receipt.ts';
import { createSubmitter } from './submitter.ts';

const OWNER = { user: 7, group: 8 };
const RANDOM = 'a'.repeat(32);
const VIEW = {
  get: (name: string) =>
    name === 'registry' ? { holders: [{ role: 'slurm-controller', id: 'H' }] } : undefined,
} as View;

const receipt = (...fields: string[]) =>
  Buffer.from(`${fields.join('\0')}\0\0A=b\0SLURM_SUBMIT_DIR=/old\0`, 'latin1');

function folderOf(t: TestContext) {
  const { paths } = makeSandbox(t);
  const folder = path.join(paths.run, 'receipts');
  mkdirSync(folder, { recursive: true });
  const { uid: user, gid: group } = statSync(folder);
  const write = (job: number | string) =>
    writeFileSync(path.join(folder, `${job}.${RANDOM}`), receipt('wrap='));
  return { paths, folder, user, group, write };
}

test("a receipt gives sbatch's own words again, with the folder and the name of the first time", () => {
  const words = ['-n1', ':', '--comment', ''].map((word) => `option=${word}`);
  const fields = ['cwd=/a', ...words, 'argument=', 'chdir=/b', 'path=/a/x.sh', 'umask=0027', 'script=#!\xe4'];
  const defaults = ['--chdir=/b', '--job-name=x.sh'];
  assert.deepEqual(submissionInReceipt(receipt(...fields), OWNER), {
    ...{ owner: OWNER, name: 'x.sh', script: Buffer.from('#!\xe4', 'latin1'), args: [''], umask: '0027' },
    ...{ array: undefined, comment: undefined, dependency: undefined, hasBegin: false },
    parts: [
      ['-n1', ...defaults],
      ['--comment', '', ...defaults],
    ],
    environment: ['A=b', 'SLURM_SUBMIT_DIR=/a'],
  });
});

test('a receipt that is cut, or has no script, is no submission', () => {
  for (const bytes of [Buffer.alloc(0), Buffer.from('script=#!/bin/sh\0'), receipt('option=-n1')])
    assert.equal(submissionInReceipt(bytes, OWNER), undefined);
});

test("a node submits a receipt once for each order of the holder, as the file's owner", async (t) => {
  const { paths, folder, user, group, write } = folderOf(t);
  for (const job of [3, 7]) write(job);
  symlinkSync(`7.${RANDOM}`, path.join(folder, `8.${RANDOM}`));
  const owners: Submission['owner'][] = [];
  const answers = receiptAnswers(folder, async (_folder, { user, group }) => ({
    now: `${owners.push({ user, group })}`,
  }));
  const ask = (kind: string, asker: string, body: unknown) => answers[kind]?.(asker, body, paths, VIEW);
  const order = (job: string, token: string, as = user) => ({
    job,
    user: as,
    order: { controller: '', token },
  });
  assert.deepEqual(await ask(CLAIMS_HERE, 'H', { from: 4 }), [{ job: '7', user }]);
  assert.equal(await ask(SUBMIT_HERE, 'a worker', order('7', 'a')), 'busy');
  for (const _ of [1, 2]) assert.deepEqual(await ask(SUBMIT_HERE, 'H', order('7', 'a')), { now: '1' });
  for (const wrong of [order('8', 'b'), order('7', 'c', user + 1)])
    assert.deepEqual(await ask(SUBMIT_HERE, 'H', wrong), { reason: 'its receipt is damaged' });
  assert.deepEqual(owners, [{ user, group }]);
});

test('a node keeps a receipt until the holder releases it, and removes other files in time', async (t) => {
  const { folder, user, write } = folderOf(t);
  for (const job of [7, 8, 'junk']) write(job);
  let answers: unknown[] = [];
  const offers = createOffers(async () => answers, folder);
  const left = async (passes: number) => {
    for (let pass = 0; pass < passes; pass += 1) await offers.reconcile(VIEW, t.signal);
    return readdirSync(folder).map((name) => name.split('.')[0]);
  };
  assert.deepEqual(await left(1), ['7', '8', 'junk']);
  assert.deepEqual(await left(300), ['7', '8']);
  answers = [
    [
      { job: '7', user },
      { job: '8', user: user + 1 },
    ],
  ];
  assert.deepEqual(await left(1), ['8']);
});

test('the holder releases a receipt only when a committed queue has its job', async (t) => {
  const { paths } = makeSandbox(t);
  const state = stateFolder({ paths });
  mkdirSync(state, { recursive: true });
  const save = (next: number) => {
    const head = Buffer.concat([Buffer.from('\0\0\0\x11PROTOCOL_VERSION\0'), Buffer.alloc(14)]);
    head.writeUInt32BE(next, head.length - 4);
    writeFileSync(path.join(state, 'job_state'), head);
  };
  let [nowMs, lagMs] = [0, 0];
  const handOver = createHandOver(() => nowMs);
  const offer = ['5', '10', '11', '12', '100', '101'].map((job) => ({ job, user: 7 }));
  const released = async () => {
    nowMs += 5_000;
    return (await handOver.offered('B', offer))?.map(({ job }) => job);
  };
  assert.equal(await released(), undefined);
  const restored = [
    { job: '10', user: 7 },
    { job: '11', user: 8 },
  ];
  await recordGap(state, { from: 10, to: 100, takenAt: '', at: '', restored });
  save(101);
  handOver.begin({ paths, lagMs: () => lagMs } as RoleContext, t.signal);
  assert.deepEqual(await released(), []);
  lagMs = 6_000;
  assert.deepEqual(await released(), []);
  lagMs = 0;
  await recordLost(state, [{ was: '12', at: '', user: 7, now: '101' }]);
  save(102);
  assert.deepEqual(await released(), ['5', '10', '100']);
  assert.deepEqual(await released(), ['5', '10', '12', '100', '101']);
});

test('a process of the owner opens a receipt, and one that fails or lies gives a reason', async (t) => {
  const { folder, user, group } = folderOf(t);
  writeFileSync(path.join(folder, 'cut'), 'script=#!/bin/sh');
  const submitBy = (argv) =>
    createSubmitter(() => argv)(
      folder,
      { job: '7', user, group, name: 'cut' },
      { controller: '', token: 'a' },
    );
  const main = path.join(import.meta.dirname, '../../../main.ts');
  assert.deepEqual(await submitBy([process.execPath, main, 'slurm', 'submit-receipts']), {
    reason: 'its receipt is damaged',
  });
  for (const script of ['exit 217', 'echo \'{"now":"x"}\'; echo .; cat'])
    assert.match((await submitBy(['sh', '-c', script])).reason ?? '', /could not be submitted as its user/);
});
