/**
 * `npm run bench:boot -- [IMAGE|COMMIT...]`: the first boot of today's image, from power on to `ready` and to the end of a
 * job, beside those of other images or of earlier commits. They boot at once if each has a processor, and otherwise take
 * turns, so that all see the same load; the processor time of the emulator hardly depends on it.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, loadavg, tmpdir } from 'node:os';
import * as path from 'node:path';
import type * as Images from '../test/images.ts';
import { testImage } from '../test/images.ts';
import { sourcesOf } from './earlier.ts';
import { median, table, verdict } from './figures.ts';
import { type FirstBoot, firstBoot } from './first-boot.ts';

const ROUNDS = Number(process.env.CLUSTEROS_BENCH_ROUNDS ?? 3);
/** To the first job, of the first image that is named. */
const AIM = 0.6;

const folder = mkdtempSync(path.join(process.env.CLUSTEROS_BENCH_FOLDER ?? tmpdir(), 'cos-boots-'));
try {
  await bench(process.argv.slice(2));
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function bench(others: readonly string[]): Promise<void> {
  await using made = new AsyncDisposableStack();
  const images: string[] = [];
  for (const other of others)
    images.push(existsSync(other) ? path.resolve(other) : await imageOf(other, made));
  images.push((await testImage('debian-13')).image);
  const boots = images.map((): FirstBoot[] => []);
  for (let round = 0; round < ROUNDS; round++) {
    const boot = async (image: string, index: number) => {
      const work = path.join(folder, `${round}-${index}`);
      mkdirSync(work, { mode: 0o700 });
      const figures = await firstBoot(image, work);
      boots[index]?.push(figures);
      const words = Object.entries(figures).map(([what, seconds]) => `${what} ${seconds.toFixed(1)}`);
      say(`${others[index] ?? 'today'}: ${words.join(', ')}`);
    };
    if (images.length <= availableParallelism()) await Promise.all(images.map(boot));
    else for (const [index, image] of images.entries()) await boot(image, index);
  }
  const of = (index: number, what: keyof FirstBoot) => median((boots[index] ?? []).map((boot) => boot[what]));
  const rows = [...others, 'today'].map((name, index) => [
    name,
    ...(['ready', 'cpu', 'running', 'job'] as const).map((what) => of(index, what).toFixed(1)),
    (of(index, 'ready') / of(0, 'ready')).toFixed(2),
    (of(index, 'cpu') / of(0, 'cpu')).toFixed(2),
    (of(index, 'job') / of(0, 'job')).toFixed(2),
  ]);
  const head = [
    'first boot',
    'power to ready, s',
    'of which processor, s',
    'kernel to running, s',
    'power to a job, s',
    'ratio',
    'of processor',
    'of the job',
  ];
  say(`\n${table([head, ...rows])}`);
  const last = images.length - 1;
  if (last > 0) say(`aim ${AIM}: ${verdict(of(last, 'job') / of(0, 'job') <= AIM)}`);
  say(
    `load ${loadavg()
      .map((load) => load.toFixed(1))
      .join(' ')}, median of ${ROUNDS}`,
  );
}

async function imageOf(commit: string, made: AsyncDisposableStack): Promise<string> {
  const images: typeof Images = await import(`${await sourcesOf(commit, made)}/test/images.ts`);
  return (await images.testImage('debian-13')).image;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
