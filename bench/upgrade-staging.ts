/** What a node fetches and how much memory it needs: the real agent stages real bundles into files on this machine. */
import { copyFileSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import * as path from 'node:path';
import { indexOf } from '../agent/node/slots/bundle.ts';
import { readHeader } from '../agent/node/slots/index-file.ts';
import { buildExt4 } from '../build/assemble/ext4/build.ts';
import type { Tree } from '../build/assemble/tree/node.ts';
import { readTarIndex } from '../build/assemble/tree/tar-index.ts';
import { writeBundle } from '../build/assemble/upgrade/bundle.ts';
import { run } from '../build/host.ts';
import { AGENT_PATH } from '../image-layers/agent/layer.ts';
import { release } from '../test/promises/release.ts';
import { type Staged, stageOnHost } from '../test/upgrade/host-staging.ts';
import { LIMIT_MS, type Project } from '../test/upgrade/project.ts';
import { verdict } from './figures.ts';

/** Prints the peak resident size of a command, in KiB. */
const PEAK =
  'import resource as r, subprocess as s, sys; s.run(sys.argv[1:], check=True); print(r.getrusage(r.RUSAGE_CHILDREN).ru_maxrss)';

/** @param withPackage the default image with one more small package @returns rows */
export async function stagingFigures(project: Project, withPackage: string): Promise<string[][]> {
  const at = (name: string): string => path.join(project.folder, name);
  const [agent, oldAgent, root] = [at('agent'), at('old-agent'), at('root')];
  await project.tool('agent', '--output', agent);
  const old = await release('e3b34e43');
  await old.build(old.folder, 'agent', '--output', oldAgent);
  const plain = await project.build('plain', 'upgrade-qcow2');
  const whole = statSync(plain).size;
  const share = (what: string, { bytes }: Staged, aim: number): string[] => [
    `bytes to a node, ${what}`,
    `${(bytes / 1e6).toFixed(1)} of ${(whole / 1e6).toFixed(0)} MB: ${((100 * bytes) / whole).toFixed(1)} %`,
    `at most ${aim} %: ${verdict((100 * bytes) / whole <= aim)}`,
  ];
  const memory = (what: string, staged: Staged): string[] => [
    `memory of staging, ${what}`,
    `${peakMiB(staged).toFixed(0)} MiB`,
    `under 150 MiB: ${verdict(peakMiB(staged) < 150)}`,
  ];
  mkdirSync(root);
  await run(['mount', '-o', 'loop', (await stage(agent, plain, root)).slot, root]);
  try {
    const small = await stage(agent, withPackage, root);
    const large = await stage(agent, await tenfold(plain, root), root);
    rmSync(large.slot);
    copyFileSync(oldAgent, root + AGENT_PATH);
    const newAgent = await stage(agent, plain, root);
    copyFileSync(agent, root + AGENT_PATH);
    // Each file of a kernel has the version in its path, so a node with another kernel has none of them.
    for (const folder of ['boot', 'usr/lib/modules']) rmSync(path.join(root, folder), { recursive: true });
    const kernel = await stage(agent, plain, root);
    return [
      share('one small package', small, 2),
      share("from e3b34e43's agent to today's", newAgent, 2),
      share('new kernel', kernel, 40),
      memory('new kernel', kernel),
      memory('ten times the image', large),
    ];
  } finally {
    await run(['umount', root]);
  }
}

function stage(agent: string, bundle: string, root: string): Promise<Staged> {
  return stageOnHost(['python3', '-c', PEAK, agent], bundle, root);
}

function peakMiB({ outputs }: Staged): number {
  return Math.max(...outputs.map(Number)) / 1024;
}

/** A bundle whose root has every file ten times. */
async function tenfold(plain: string, root: string): Promise<string> {
  await run(['tar', '-C', root, '-cf', `${root}.tar`, '.'], { timeoutMs: LIMIT_MS });
  await using tar = await open(`${root}.tar`);
  const tree = await readTarIndex(tar);
  const copies: Tree = new Map(tree);
  for (let copy = 1; copy < 10; copy += 1)
    for (const [name, node] of tree) copies.set(path.join(`copy${copy}`, name), { ...node });
  const { map, ...about } = await readHeader(indexOf(plain));
  const image = buildExt4(copies, {
    size: 10 * map.size,
    uuid: Buffer.alloc(16, 1),
    label: 'root',
    epoch: about.epoch,
  });
  await writeBundle(`${root}.bundle`, { about, tree, image, signal: new AbortController().signal });
  return `${root}.bundle`;
}
