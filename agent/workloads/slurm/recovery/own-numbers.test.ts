import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { configFolder, stateFolder } from '../programs.ts';
import { GATE } from '../submission.ts';
import { submitUnderOwnNumbers, waysToSubmit } from './own-numbers.ts';
import type { Lost } from './resubmit.ts';
import { jobFolder, placeholdersIn } from './scripts.ts';

const lost = (job: number, user: number, submit: Lost['submit'] = async () => undefined): Lost => ({
  ...{ job: `${job}`, user, submit },
});

test("a receipt comes before the copy, and gets no number that is another user's", () => {
  const copies = [lost(9, 7), lost(10, 7), lost(11, 7)];
  const receipts = [lost(10, 8), lost(9, 7), lost(11, 0), lost(12, 7), lost(12, 8), lost(13, 8)];
  const words = waysToSubmit(copies, receipts).map((ways) =>
    ways.map((it) => `${copies.includes(it) ? 'copy' : 'receipt'} ${it.job} of ${it.user}`).join(', '),
  );
  assert.deepEqual(words, [
    'receipt 9 of 7, copy 9 of 7',
    'copy 10 of 7',
    'receipt 11 of 0, copy 11 of 7',
    'receipt 13 of 8',
  ]);
});

test('lost jobs get their own numbers, once, whatever lies between them', async (t) => {
  const { paths } = makeSandbox(t);
  const state = stateFolder({ paths });
  mkdirSync(configFolder(paths), { recursive: true });
  // Of an interrupted recovery.
  mkdirSync(path.dirname(jobFolder(state, 25)), { recursive: true });
  writeFileSync(jobFolder(state, 25), '');
  // As slurmctld counts.
  let sequence = 5;
  const next = (from = sequence): number => (existsSync(jobFolder(state, from)) ? next(from + 1) : from);
  const accept: Lost['submit'] = async ({ token }) => {
    assert.equal(readFileSync(path.join(configFolder(paths), GATE), 'utf8'), token);
    const job = next();
    mkdirSync(jobFolder(state, job), { recursive: true });
    sequence = job + 1;
    return { now: `${job}` };
  };
  const unheard: Lost['submit'] = (order) => accept(order).then(() => undefined);
  const ways = [
    [lost(4, 7, accept)],
    [lost(5, 7, accept), lost(5, 7, accept)],
    [lost(8, 7, async () => ({ reason: 'refused' }))],
    [lost(9, 7), lost(9, 7, accept)],
    [lost(12, 7, unheard), lost(12, 7, accept)],
    [lost(25, 7, accept)],
  ];
  const records = await submitUnderOwnNumbers(
    ways,
    { paths, address: '' },
    async () => `NEXT_JOB_ID = ${next()}`,
  );
  assert.deepEqual(
    records.map(({ was, now, reason }) => `${was} ${now ?? reason}`),
    ['5 5', '8 refused', '9 9', '25 25'],
  );
  assert.deepEqual([await placeholdersIn(state), existsSync(jobFolder(state, 13))], [[], false]);
  assert.equal(readFileSync(path.join(configFolder(paths), GATE), 'utf8'), '');
});
