/**
 * `npm run bench:idle -- COMMIT`: what an idle agent and the start of a command cost, beside an earlier commit. The two
 * clusters run at the same time, so that whatever else this machine does meets both.
 */
import { mkdtempDisposableSync } from 'node:fs';
import * as path from 'node:path';
import { clock, run } from '../build/host.ts';
import type * as Forming from '../test/cluster/forming.ts';
import type * as Rig from '../test/cluster/namespaces/cluster.ts';
import { ROOT } from '../test/images.ts';
import { sourcesOf } from './earlier.ts';
import { median, table, verdict } from './figures.ts';
import { idleUsage, medianOf } from './node-usage.ts';

const [commit = 'HEAD'] = process.argv.slice(2);
/** By then an agent has released the memory of its start. */
const CALM_MS = 70_000;
/** All that an idle agent repeats within minutes falls into this time. */
const IDLE_MS = 300_000;
const RSS_MB = 75;
const VERSION_RUNS = 100;

await using made = new AsyncDisposableStack();
// Each host has a /tmp of its own.
const folder = made.use(mkdtempDisposableSync('/var/tmp/cos-idle-')).path;
const clone = await sourcesOf(commit, made);
const [old, fresh] = [await clusterOf(clone, 'old'), await clusterOf(ROOT, 'new')];
await clock.pause(CALM_MS);
const usages = await Promise.all([idleUsage(old, IDLE_MS), idleUsage(fresh, IDLE_MS)]);
const [before, now] = [medianOf(usages[0]), medianOf(usages[1])];
const [allBefore = 0, allNow = 0] = usages.map((nodes) => nodes.reduce((sum, it) => sum + it.agentCpu, 0));
const [versionBefore = 0, versionNow = 0] = await versionMs(['old', 'new']);
const rows = [
  ['an idle node of three', commit, 'now', 'aim'],
  [
    'RSS of the agent, MiB',
    before.agentRssMiB.toFixed(1),
    now.agentRssMiB.toFixed(1),
    `${RSS_MB} MB: ${verdict(now.agentRssMiB * 2 ** 20 <= RSS_MB * 1e6)}`,
  ],
  [
    'CPU of the median agent, %',
    before.agentCpu.toFixed(2),
    now.agentCpu.toFixed(2),
    `no more: ${verdict(now.agentCpu <= before.agentCpu)}`,
  ],
  [
    'CPU of all three, one with the page, %',
    allBefore.toFixed(2),
    allNow.toFixed(2),
    `no more: ${verdict(allNow <= allBefore)}`,
  ],
  [
    'node-agent version, ms',
    versionBefore.toFixed(1),
    versionNow.toFixed(1),
    `no more: ${verdict(versionNow <= versionBefore)}`,
  ],
];
process.stdout.write(table(rows));

/** The median of each program, run in turns. */
async function versionMs(names: readonly string[]): Promise<number[]> {
  const times = names.map((): number[] => []);
  for (let round = 0; round < VERSION_RUNS; round += 1) {
    for (const [at, name] of names.entries()) {
      const startMs = performance.now();
      await run([path.join(folder, name, 'node-agent'), 'version']);
      times[at]?.push(performance.now() - startMs);
    }
  }
  return times.map(median);
}

async function clusterOf(sources: string, name: string) {
  const program = path.join(folder, name, 'node-agent');
  await run([process.execPath, 'build/main.ts', 'agent', '--output', program], { cwd: sources });
  // An agent refuses the settings that a later rig gives it.
  const { createNamespaceCluster }: typeof Rig = await import(
    `${sources}/test/cluster/namespaces/cluster.ts`
  );
  const { formCluster, newKey }: typeof Forming = await import(`${sources}/test/cluster/forming.ts`);
  const cluster = await createNamespaceCluster({ hosts: 3, seed: { key: newKey() }, program });
  made.defer(() => cluster.dispose());
  await formCluster(cluster.machines);
  return cluster.machines;
}
