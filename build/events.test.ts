import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import * as path from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type BuildEvent, eventProgress } from './events.ts';

function recorder(everyMs?: number) {
  const events: BuildEvent[] = [];
  return { events, progress: eventProgress((event) => events.push(event), everyMs) };
}

const kinds = (events: readonly BuildEvent[]) => events.map(({ event }) => event);

test('a stage emits an event at its start, and one with its duration at its end', async () => {
  const { events, progress } = recorder();
  const value = await progress.step(
    'image qcow2',
    async () => {
      await delay(20);
      return 7;
    },
    (result) => `${result} MiB`,
  );
  assert.equal(value, 7);
  assert.deepEqual(events[0], { event: 'started', stage: 'image qcow2' });
  const [, end] = events;
  assert.ok(end?.event === 'finished' && end.seconds >= 0.015 && end.seconds < 60, JSON.stringify(end));
  assert.deepEqual(Object.keys(end), ['event', 'stage', 'seconds', 'outcome']);
  assert.equal(end.outcome, '7 MiB');
});

test('progress is a number of bytes or a string', async () => {
  const { events, progress } = recorder(0);
  await progress.step('packages', async (report) => {
    report('unpacking libc6');
    report({ done: 5, total: 10 });
  });
  assert.deepEqual(events.slice(1, 3), [
    { event: 'progress', stage: 'packages', detail: 'unpacking libc6' },
    { event: 'progress', stage: 'packages', bytes: 5, totalBytes: 10 },
  ]);
});

test('frequent progress reports are throttled', async () => {
  const { events, progress } = recorder(10_000);
  await progress.step('image', async (report) => {
    for (let done = 0; done < 10_000; done++) report({ done, total: 10_000 });
  });
  assert.deepEqual(kinds(events), ['started', 'progress', 'finished']);
});

test('the last report before a long step is not lost to the throttle', { timeout: 60_000 }, async () => {
  const { events, progress } = recorder(20);
  await progress.step('packages', async (report) => {
    for (const detail of ['running a hook', 'unpacking htop', 'building the initramfs']) report(detail);
    while (events.at(-1).detail !== 'building the initramfs') await delay(5);
  });
  assert.equal(events.filter(({ detail }) => detail === 'building the initramfs').length, 1);
});

test('a failing stage emits an event, and its error is passed on unchanged', async () => {
  const { events, progress } = recorder();
  const error = new Error('no more');
  const failing = progress.step('image', () => Promise.reject(error));
  await assert.rejects(failing, (seen) => seen === error);
  assert.deepEqual(kinds(events), ['started', 'failed']);
});

test('docs/reference/build-events.md lists every event and its keys', async () => {
  const manual = await readFile(
    path.join(import.meta.dirname, '..', 'docs/reference/build-events.md'),
    'utf8',
  );
  const source = await readFile(path.join(import.meta.dirname, 'events.ts'), 'utf8');
  const said = [...source.matchAll(/readonly event: '(\w+)'/g)].map(([, kind]) => kind);
  assert.ok(said.length >= 7);
  for (const kind of [...said, 'result', 'error']) assert.match(manual, new RegExp(`^\\| \`${kind}\` `, 'm'));
  for (const [, key = ''] of source.matchAll(/readonly (\w+)\??:/g))
    if (key !== 'event') assert.ok(manual.includes(`\`${key}\``), key);
});
