import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { stripVTControlCharacters } from 'node:util';
import { type Progress, showSteps } from './progress.ts';

/** A place that keeps what is written to it: a terminal if it has columns. */
function recorder(columns?: number) {
  const written: string[] = [];
  const write = (text: string) => written.push(text) > 0;
  const terminal = {
    isTTY: columns !== undefined,
    columns,
    rows: 24,
    write,
  } as unknown as NodeJS.WriteStream;
  return {
    place: { signal: new AbortController().signal, stderr: write, terminal },
    raw: () => written.join(''),
    lines: () => stripVTControlCharacters(written.join('')).split(/\r?\n/),
  };
}

/** The test's own time limit ends it. */
async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await delay(10);
}

for (const [name, columns] of [['a terminal', 40], ['a log']] as const) {
  const show = <T>(work: (progress: Progress) => Promise<T>) => showSteps(work, recorder(columns).place);

  test(`on ${name}, the result of the work is returned`, async () => {
    assert.equal(await show((progress) => progress.step('s', async () => 'value')), 'value');
    assert.equal(await show(async () => undefined), undefined);
  });

  test(`on ${name}, an error of the work is passed on unchanged`, async () => {
    const error = new Error('no more', { cause: 'why' });
    const failing = show((progress) => progress.step('s', () => Promise.reject(error)));
    await assert.rejects(failing, (seen) => seen === error);
  });
}

test('a log gets a line when a step starts and ends, and its progress every five seconds', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const { place, raw } = recorder();
  await showSteps(
    (progress) =>
      progress.step(
        'k3s',
        async (report) => {
          report('asking the server');
          report({ done: 30, total: 100 });
          await until(() => raw().includes('STARTED'));
          t.mock.timers.tick(5000);
        },
        () => '100 B',
      ),
    place,
  );
  assert.match(
    raw(),
    /^\[STARTED\] k3s\n\[OUTPUT\] k3s: 30 % of 100 B\n\[COMPLETED\] k3s: 100 B \[\d\.\d s\]\n$/,
  );
});

test('a terminal ends with one list of all steps, in the order in which they began', async () => {
  const { place, lines } = recorder(40);
  await showSteps(async (progress) => {
    await Promise.all([
      progress.step('packages', () => delay(50)),
      progress.step('agent', (report) => {
        report('bundling');
        return until(() => lines().some((line) => / agent: bundling$/.test(line)));
      }),
    ]);
    await progress.step('image', async () => {});
  }, place);
  const last = lines().slice(-4).join('\n');
  assert.match(last, /✔ packages \[.*\]\n✔ agent \[.*\]\n✔ image \[.*\]\n$/u);
});

test('a failed step keeps what it was at, and other steps continue', async () => {
  const { place, lines } = recorder(40);
  const work = async (progress: Progress) => {
    const good = progress.step('good', () => delay(50));
    const bad = progress.step('bad', async (report) => {
      report({ done: 1, total: 4 });
      throw new Error('no');
    });
    await Promise.allSettled([good, bad]);
    await bad;
  };
  await assert.rejects(showSteps(work, place), /^Error: no$/);
  assert.match(lines().slice(-3).join('\n'), /✔ good .*\n✖ bad: 25 % of 4 B\n$/u);
});

test('a stop ends the list at once, so that the terminal shows the output of the cleanup', async () => {
  const { place, lines } = recorder(40);
  const controller = new AbortController();
  const work = (progress: Progress) =>
    progress.step('image', async () => {
      await until(() => lines().some((line) => / image$/.test(line)));
      place.terminal.write('stopping\n');
      controller.abort();
      await until(() => lines().includes('stopping'));
      assert.match(lines().slice(-3).join('\n'), /✖ image\nstopping\n$/u);
    });
  await showSteps(work, { ...place, signal: controller.signal });
});

test('long or binary details neither wrap nor move the cursor', async () => {
  const { place, lines, raw } = recorder(30);
  const work = (progress: Progress) =>
    progress.step('image', (report) => {
      report(`\x1b[2J\r\n\t${'long '.repeat(20)}`);
      return until(() => lines().some((line) => line.includes('long')));
    });
  await showSteps(work, place);
  assert.ok(!raw().includes('\x1b[2J'));
  for (const line of lines()) assert.ok(line.length <= 30, line);
});
