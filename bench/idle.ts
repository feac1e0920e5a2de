/**
 * `npm run bench:idle -- COMMIT`: what an idle agent and the start of a command cost, beside an earlier commit. The two
 * clusters run at the same time, so that whatever else this machine does meets both. `--json` prints the figures alone;
 * `--nodes N` gives each cluster another size than five.
 */
import { parseArgs } from 'node:util';
import { clock, run } from '../build/host.ts';
import { ROOT } from '../test/images.ts';
import { builtAgent } from './built-cluster.ts';
import { sourcesOf } from './earlier.ts';
import { median, table, verdict } from './figures.ts';
import { idleUsage, medianOf, type NodeUsage } from './node-usage.ts';

/** By then an agent has released the memory of its start. */
const CALM_MS = 75_000;
/** Nearly all that an idle agent repeats, it repeats each minute or more often. */
const IDLE_MS = 120_000;
const VERSION_RUNS = 60;
const AIMS = { rssMB: 75, cpuShare: 1 / 3 };

const { values, positionals } = parseArgs({
  options: { json: { type: 'boolean' }, nodes: { type: 'string' } },
  allowPositionals: true,
});
const [commit = 'HEAD'] = positionals;
const nodes = Number(values.nodes ?? 5);

await using made = new AsyncDisposableStack();
const agents = [await builtAgent(await sourcesOf(commit, made), made), await builtAgent(ROOT, made)];
const [clusters] = await Promise.all([
  Promise.all(agents.map(({ form }) => form(nodes))),
  clock.pause(CALM_MS),
]);
const usages = await Promise.all(clusters.map(({ machines }) => idleUsage(machines, IDLE_MS)));
const versions = await versionMs(agents.map(({ program }) => program));
const [before, now] = [figuresOf(usages[0], versions[0]), figuresOf(usages[1], versions[1])];
process.stdout.write(
  values.json ? `${JSON.stringify({ commit, nodes, before, now, aims: AIMS }, undefined, 2)}\n` : report(),
);

function figuresOf(all: readonly NodeUsage[] = [], startMs = Number.NaN) {
  const cpus = all.map(({ agentCpu }) => agentCpu);
  const meanCpu = cpus.reduce((sum, cpu) => sum + cpu, 0) / cpus.length;
  return { ...medianOf(all), meanCpu, worstCpu: Math.max(...cpus), versionMs: startMs };
}

function report(): string {
  const row = (what: string, figure: keyof typeof now, digits: number, aim = '') => [
    ...[what, before[figure].toFixed(digits), now[figure].toFixed(digits)],
    ...[(now[figure] / before[figure]).toFixed(2), aim],
  ];
  const isSmall = now.agentRssMiB * 2 ** 20 <= AIMS.rssMB * 1e6;
  const isCheap = now.agentCpu <= AIMS.cpuShare * before.agentCpu;
  return table([
    [`an idle node of ${nodes}`, commit, 'now', 'ratio', 'aim'],
    row('RSS of the agent, MiB', 'agentRssMiB', 1, `${AIMS.rssMB} MB: ${verdict(isSmall)}`),
    row('CPU of the median agent, %', 'agentCpu', 2, `a third: ${verdict(isCheap)}`),
    row('of the mean agent, %', 'meanCpu', 2),
    row('of the busiest, which holds the page or leads, %', 'worstCpu', 2),
    row('CPU of all engines, %', 'enginesCpu', 2),
    row('processes and threads begun in a minute', 'begun', 1),
    row('node-agent version, ms', 'versionMs', 1),
  ]);
}

/** The median of each program, run in turns. */
async function versionMs(programs: readonly string[]): Promise<number[]> {
  const times = programs.map((): number[] => []);
  for (let round = 0; round < VERSION_RUNS; round += 1) {
    for (const [at, program] of programs.entries()) {
      const startMs = performance.now();
      await run([program, 'version']);
      times[at]?.push(performance.now() - startMs);
    }
  }
  return times.map(median);
}
