import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TestFile } from './collect.ts';
import { IMAGES, type Job, jobsOf, nextJob } from './schedule.ts';

const job = (name: string, more: Partial<Job> = {}): Job => ({
  ...{ name, files: [name], seconds: 10, cpu: 1, memoryMiB: 100, images: false },
  ...more,
});
const file = (name: string, more: Partial<TestFile> = {}): TestFile => ({
  ...{ file: name, kind: 'unit', cpu: 1, memoryMiB: 100, images: false, quiet: false },
  ...more,
});
const CAPACITY = { cpu: 2, memoryMiB: 1000 };

test('types and format run first, then images, heavy files, units and scenarios', () => {
  const files = [
    file('a.test.ts'),
    file('b.test.ts', { deadlines: true }),
    file('large.test.ts', { heavy: true, images: true }),
    file('skipped.test.ts', { heavy: true, images: true }),
    file('test/lint.test.ts'),
  ];
  const seconds = new Map([
    ['a.test.ts', 5],
    ['b.test.ts', 50],
    ['large.test.ts', 400],
  ]);
  const jobs = jobsOf(files, (name) => seconds.get(name), job(IMAGES));
  assert.deepEqual(
    jobs.map(({ name }) => name),
    ['test/lint.test.ts', IMAGES, 'large.test.ts', 'skipped.test.ts', 'a.test.ts', 'b.test.ts'],
  );
});

test('images are made only when a file needs them', () => {
  assert.deepEqual(
    jobsOf([file('a.test.ts')], () => undefined, job(IMAGES)).map(({ name }) => name),
    ['a.test.ts'],
  );
});

test('short files share processes of about twenty seconds, each file in one', () => {
  const quiet = Array.from({ length: 30 }, (_, index) => file(`q${index}.test.ts`, { quiet: true }));
  const jobs = jobsOf(quiet, () => 4, undefined);
  assert.deepEqual(
    jobs.map(({ files }) => files.length),
    [5, 5, 5, 5, 5, 5],
  );
  assert.deepEqual(jobs.flatMap(({ files }) => files).sort(), quiet.map((each) => each.file).sort());
});

test('a mostly waiting file runs next to a busy one', () => {
  const [machine, scenario, other] = [job('machine'), job('scenario', { cpu: 0.6 }), job('other')];
  assert.equal(nextJob([other, scenario], [machine], CAPACITY, true), other);
  assert.equal(
    nextJob([job('two'), scenario], [machine, job('half', { cpu: 0.4 })], CAPACITY, true),
    scenario,
  );
  assert.equal(nextJob([scenario], [machine, other], CAPACITY, true), undefined);
});

test('a file that boots an image waits until the images are built', () => {
  const boots = job('boots', { images: true });
  assert.equal(nextJob([boots, job('unit')], [], CAPACITY, false)?.name, 'unit');
  assert.equal(nextJob([boots], [], CAPACITY, false), undefined);
  assert.equal(nextJob([boots], [], CAPACITY, true), boots);
});

test('a file too large for the machine runs alone, also because of memory', () => {
  const huge = job('huge', { cpu: 8, memoryMiB: 64_000 });
  assert.equal(nextJob([huge], [job('other')], CAPACITY, true), undefined);
  assert.equal(nextJob([huge], [], CAPACITY, true), huge);
  const large = job('large', { memoryMiB: 950 });
  assert.equal(nextJob([large], [job('other')], CAPACITY, true), undefined);
});

test('a large file that is next in order is not postponed for ever', () => {
  const capacity = { cpu: 2.8, memoryMiB: 1000 };
  const large = job('large', { cpu: 2 });
  const scenario = job('scenario', { cpu: 0.8 });
  assert.equal(nextJob([large, scenario], [job('machine')], capacity, true), undefined);
  assert.equal(nextJob([large, scenario], [scenario], capacity, true), large);
  assert.equal(nextJob([scenario], [large], capacity, true), scenario);
});

test('short files fill the room beside one large file while the next one waits', () => {
  const capacity = { cpu: 2.6, memoryMiB: 1000 };
  const [runs, waits] = [job('runs', { cpu: 1.4 }), job('waits', { cpu: 1.4 })];
  const [long, short] = [job('long', { seconds: 300 }), job('short')];
  assert.equal(nextJob([waits, long, short], [runs], capacity, true), short);
  assert.equal(nextJob([waits, long, job('second')], [runs, short], capacity, true), undefined);
  assert.equal(nextJob([waits, long, job('second')], [short], capacity, true), waits);
  assert.equal(nextJob([job('whole', { cpu: 2 }), short], [runs], capacity, true), undefined);
});

test('a scenario with deadlines never runs beside an emulated machine or a build', () => {
  const [build, unit] = [job('build', { heavy: true, cpu: 0.5 }), job('unit', { cpu: 0.5 })];
  const scenario = job('scenario', { deadlines: true, cpu: 0.5 });
  const both = job('both', { heavy: true, deadlines: true, cpu: 0.5 });
  assert.equal(nextJob([scenario, both, unit], [build], CAPACITY, true), unit);
  assert.equal(nextJob([build, both], [scenario], CAPACITY, true), undefined);
  assert.equal(nextJob([build, scenario], [both], CAPACITY, true), undefined);
  assert.equal(nextJob([scenario, build], [], CAPACITY, true), build);
  assert.equal(nextJob([both, scenario], [], CAPACITY, true), both);
  assert.equal(nextJob([scenario], [scenario, unit], CAPACITY, true), scenario);
});

test('files that attach loop devices run one at a time', () => {
  const [first, second, other] = [
    job('first', { loops: true }),
    job('second', { loops: true }),
    job('other'),
  ];
  assert.equal(nextJob([second, other], [first], CAPACITY, true), other);
  assert.equal(nextJob([second], [other], CAPACITY, true), second);
});
