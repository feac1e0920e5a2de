import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LostJob } from '../recovery/record.ts';
import { pageOf, runningIn } from './holder.ts';
import { reasonSchema } from './messages.ts';
import { waitingIn } from './waiting-jobs.ts';

test('a long list of lost jobs is sent in pages, with each job once', () => {
  const jobs = Array.from({ length: 1_000 }, (_, at): LostJob => ({ was: `${at}`, at: 'x'.repeat(300) }));
  const seen: string[] = [];
  let pages = 0;
  for (let from: number | undefined = 0; from !== undefined; pages += 1) {
    const page: ReturnType<typeof pageOf> = pageOf(jobs, from);
    assert.ok(JSON.stringify(page).length < 60 * 1024);
    seen.push(...page.lost.map(({ was }) => was));
    from = page.next;
  }
  assert.ok(pages > 1);
  assert.deepEqual(
    seen,
    jobs.map(({ was }) => was),
  );
  assert.deepEqual(pageOf([], 0), { lost: [] });
});

test('a job is shown by its number, its user and its name, whatever the name holds', () => {
  assert.deepEqual(runningIn('17|alice|RUNNING|a|b\n15_2|20001|COMPLETING|\n'), [
    { job: '17', user: 'alice', state: 'RUNNING', name: 'a|b' },
    { job: '15_2', user: '20001', state: 'COMPLETING', name: '' },
  ]);
});

test('a reason is one line that SLURM shows unchanged', () => {
  assert.equal(reasonSchema.safeParse('new disk, back on Monday').success, true);
  for (const wrong of ['', ' ', 'a\nb', 'the "new" disk', 'x'.repeat(201)]) {
    assert.equal(reasonSchema.safeParse(wrong).success, false, wrong);
  }
});

test('jobs that their own user holds stay held when an account is enabled again', () => {
  const shown = '17|Priority\n18|JobHeldUser\n19|JobHeldAdmin\n19|JobHeldAdmin\n\n';
  assert.deepEqual(waitingIn(shown, 'hold-jobs'), ['17']);
  assert.deepEqual(waitingIn(shown, 'release-jobs'), ['19']);
  assert.deepEqual(waitingIn(shown, 'cancel-jobs'), ['17', '18', '19']);
});
