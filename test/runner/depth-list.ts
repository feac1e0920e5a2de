/** What `npm run test:all` has that `npm test` has not, found in the sources. */
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { BUDGET_FILE, type Times } from './times.ts';

export interface Deep {
  readonly file: string;
  readonly what: string;
  readonly minutes: number;
}

/** Files that only the long run has. */
const WHOLE: readonly Deep[] = [
  {
    file: 'test/packer/engines.test.ts',
    what: 'an image by Packer, compared with the usual one',
    minutes: 15,
  },
  {
    file: 'test/packer/cloud-image.test.ts',
    what: "Packer on a stand-in for Ubuntu's cloud image",
    minutes: 15,
  },
];

/** More short files than this are shown as a sum. */
const NAMED_SHORT = 20;

const TEXT = String.raw`'((?:[^'\\]|\\.)*)'`;
const CALLS = [
  new RegExp(String.raw`\bdepth\(\s*${TEXT},\s*([\d.]+),?\s*\)`, 'g'),
  new RegExp(String.raw`\bhowMany\(\s*[\d_]+,\s*[\d_]+,\s*${TEXT},\s*([\d.]+),?\s*\)`, 'g'),
];

/** The calls of depth() and howMany() in one source. Pure. */
export function deepIn(file: string, text: string): Deep[] {
  return CALLS.flatMap((call) =>
    [...text.matchAll(call)].map(([, what = '', minutes]) => ({ file, what, minutes: Number(minutes) })),
  );
}

/** Everything of this clone, the longest first. */
export function deepList(root: string): Deep[] {
  const sources = globSync('{build,agent,qemu,test}/**/*.test.ts', { cwd: root });
  const inside = sources.flatMap((file) => deepIn(file, readFileSync(path.join(root, file), 'utf8')));
  return [...inside, ...WHOLE].sort((a, b) => b.minutes - a.minutes);
}

/** What each file takes with its depth. Pure. */
export function deepSeconds(list: readonly Deep[], budget: Times): Times {
  const seconds = { ...budget };
  for (const { file, minutes } of list) seconds[file] = (seconds[file] ?? 0) + minutes * 60;
  return seconds;
}

/** The files of a part of the long run, the longest first. Pure. */
export function renderFiles(files: readonly string[], seconds: Times): string {
  const minutes = (file: string) => (seconds[file] ?? 1) / 60;
  const long = files.filter((file) => minutes(file) >= 0.5).sort((a, b) => minutes(b) - minutes(a));
  const short = files.filter((file) => minutes(file) < 0.5);
  const row = (of: readonly string[], what: string) =>
    `${String(Math.ceil(of.reduce((sum, file) => sum + minutes(file), 0))).padStart(5)} min  ${what}\n`;
  return [
    ...long.map((file) => row([file], file)),
    ...(short.length > NAMED_SHORT
      ? [row(short, `${short.length} short files`)]
      : short.map((file) => `   <1 min  ${file}\n`)),
    row(files, 'in all, one after the other'),
  ].join('');
}

export function renderDeepList(list: readonly Deep[], budget: Times): string {
  const short = Object.values(budget).reduce((sum, seconds) => sum + seconds, 0);
  const rows = list.map(
    ({ file, what, minutes }) => `${String(minutes).padStart(5)} min  ${what}  (${file})`,
  );
  const more = list.reduce((sum, { minutes }) => sum + minutes, 0);
  return [
    'npm run test:all runs what npm test runs, and also:',
    ...rows,
    `${more} more processor minutes; the files of npm test take ${Math.ceil(short / 60)} (${BUDGET_FILE})`,
    '',
  ].join('\n');
}
