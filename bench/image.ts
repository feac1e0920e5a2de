/**
 * `npm run bench:image`: our build against plain mmdebstrap (and vmdb2, when it is here), and what the agent costs
 * a boot, all in one run on one machine. Only the ratios are meaningful, not the times. `-- --builds` leaves out what boots.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { cacheFolderOf } from '../build/cache.ts';
import { readHostFacts } from '../build/definition/host-facts.ts';
import { loadDefinition } from '../build/definition/load.ts';
import { makePlan } from '../build/definition/make-plan.ts';
import type { Plan } from '../build/definition/plan.ts';
import { clock, run } from '../build/host.ts';
import { sourceLines } from '../build/rootfs/mmdebstrap.ts';
import { buildWithCli, ROOT } from '../test/images.ts';
import { bootFigures } from './boot.ts';
import { median, table } from './figures.ts';
import { firstBoot } from './first-boot.ts';
import { vmdb2Seconds } from './vmdb2.ts';

const ROUNDS = 3;
const folder = mkdtempSync(path.join(process.env.CLUSTEROS_BENCH_FOLDER ?? tmpdir(), 'cos-bench-'));
/** The cache of the cold build. */
const COLD = path.join(folder, 'cache');
try {
  await bench();
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function bench(): Promise<void> {
  const plan = makePlan(await loadDefinition(undefined), await readHostFacts(), { base: 'debian-13' });
  say('warming the package cache');
  const warm = await buildWithCli({ output: path.join(folder, 'warm'), args: ['--base', 'debian-13'] });
  const rows = [['what', 'seconds', 'ratio', 'aim'], ...(await buildRows(plan))];
  if (!process.argv.includes('--builds')) rows.push(...(await bootRows(warm.image)));
  say(`\n${table(rows)}`);
}

async function buildRows(plan: Plan): Promise<string[][]> {
  const rounds = [];
  // In turns: single runs differ by a tenth.
  for (let round = 0; round < ROUNDS; round++) rounds.push(await plainAndCold(plan));
  const [plain, cold] = [median(rounds.map((it) => it.plain)), median(rounds.map((it) => it.cold))];
  const more = await seconds('clusteros-build image, one more package', () => onePackageMore());
  const { bundle, image } = await rebuildFigures();
  const vmdb2 = await vmdb2Seconds(plan, folder);
  return [
    ['plain mmdebstrap, same packages, to a folder', plain.toFixed(1), '1', ''],
    typeof vmdb2 === 'number'
      ? ['vmdb2, same packages', vmdb2.toFixed(1), (vmdb2 / plain).toFixed(2), '']
      : ['vmdb2, same packages', '-', vmdb2, ''],
    ['clusteros-build image, cold', cold.toFixed(1), (cold / plain).toFixed(2), '0.65'],
    ['the same with one more package', more.toFixed(1), `${(more / cold).toFixed(2)} of cold`, '0.35'],
    ['bundling the agent alone', bundle.toFixed(1), '', ''],
    ['only the agent changed', image.toFixed(1), `+${(image - bundle).toFixed(1)} s`, '+5 s'],
  ];
}

/** Both find the archive files in their cache, and a disk that has nothing left to write. */
async function plainAndCold(plan: Plan): Promise<{ plain: number; cold: number }> {
  await run(['rm', '-rf', COLD, path.join(folder, 'cold')]);
  await run(['mkdir', COLD]);
  await run(['cp', '-r', path.join(cacheFolderOf(), 'debs'), path.join(COLD, 'debs')]);
  await run(['sync']);
  const plain = await seconds('plain mmdebstrap to a folder', () => plainMmdebstrap(plan));
  rmSync(path.join(folder, 'plain'), { recursive: true, force: true });
  await run(['sync']);
  return { plain, cold: await seconds('clusteros-build image, cold, to qcow2', coldBuild) };
}

async function bootRows(image: string): Promise<string[][]> {
  const boot = await bootFigures(image);
  const first = await firstBoot(image, folder);
  return [
    [`boot to multi-user.target, no agent (median of ${boot.rounds})`, boot.plain.toFixed(1), '1', ''],
    ['first boot with a seed, power to ready (npm run bench:boot compares)', first.ready.toFixed(1), '', ''],
    ['boot to agent ready', boot.agent.toFixed(1), (boot.agent / boot.plain).toFixed(2), '1.15'],
  ];
}

/** The baseline: defaults except for the archive files, which both take from the same warm cache. */
async function plainMmdebstrap(plan: Plan): Promise<void> {
  const hooks = path.join(ROOT, 'build', 'rootfs', 'hooks');
  const rest = path.join(folder, 'rest-of-cache');
  writeFileSync(
    rest,
    '#!/bin/sh\nfind "$CLUSTEROS_DEBS" -maxdepth 1 -name "*.deb" -exec cp -n -t "$1/var/cache/apt/archives" {} +\n',
    {
      mode: 0o755,
    },
  );
  await run(
    [
      'mmdebstrap',
      '--variant=apt',
      `--architectures=${plan.arch}`,
      `--keyring=${plan.apt.keyring}`,
      `--include=${plan.packages.join(',')}`,
      '--skip=download/empty,essential/unlink',
      `--setup-hook=${path.join(hooks, 'setup')}`,
      `--essential-hook=${rest}`,
      plan.base.suite,
      path.join(folder, 'plain'),
      ...sourceLines(plan),
    ],
    {
      env: {
        CLUSTEROS_DEBS: path.join(cacheFolderOf(), 'debs', plan.base.name),
        CLUSTEROS_BASE: plan.base.name,
      },
    },
  );
}

async function coldBuild(): Promise<void> {
  await buildWithCli({
    output: path.join(folder, 'cold'),
    env: { CLUSTEROS_CACHE: COLD },
    args: ['--base', 'debian-13'],
  });
}

/** On the cache of the cold build, and with its archive files but for the new one. */
async function onePackageMore(): Promise<void> {
  const cwd = path.join(folder, 'more');
  await run(['mkdir', cwd]);
  writeFileSync(path.join(cwd, 'cluster.yaml'), 'packages: [tree]\n');
  await buildWithCli({
    output: path.join(folder, 'more', 'out'),
    cwd,
    env: { CLUSTEROS_CACHE: COLD },
    args: ['--base', 'debian-13'],
  });
}

/** A clone with a changed agent, on the warm cache: bundling alone, then another change and a whole build. */
async function rebuildFigures(): Promise<{ bundle: number; image: number }> {
  const clone = path.join(folder, 'clone');
  await run(['git', 'clone', '--quiet', ROOT, clone]);
  await run(['ln', '-s', path.join(ROOT, 'node_modules'), path.join(clone, 'node_modules')]);
  const main = path.join(clone, 'agent', 'main.ts');
  const original = readFileSync(main, 'utf8');
  const change = (mark: string) =>
    writeFileSync(main, `${original}\nprocess.env.CLUSTEROS_BENCH_MARK = '${mark}';\n`);
  const command = (...words: string[]) =>
    run([process.execPath, path.join(clone, 'build', 'main.ts'), ...words], {
      cwd: clone,
      env: { CLUSTEROS_CACHE: cacheFolderOf() },
    });
  const bundle = await seconds('bundling a changed agent', async () => {
    change('one');
    await command('agent', '--output', path.join(folder, 'node-agent'));
  });
  const image = await seconds('clusteros-build image, another agent', async () => {
    change('two');
    await command('image', '--json', '--base', 'debian-13', '--output', path.join(folder, 'rebuilt'));
  });
  return { bundle, image };
}

async function seconds(what: string, work: () => Promise<unknown>): Promise<number> {
  say(`${what} ...`);
  const start = clock.monotonicMs();
  await work();
  const took = (clock.monotonicMs() - start) / 1000;
  say(`${what}: ${took.toFixed(1)} s`);
  return took;
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
