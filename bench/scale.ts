/**
 * `npm run bench:scale -- COMMIT`: a cluster that grows to fifty nodes on this machine, each with the built agent, Serf and
 * wireguard-go, and five of them with etcd: what idling, a join and a death cost each node at 10, 25 and 50 nodes, beside
 * an earlier commit. All nodes share the processors, which those of a real cluster do not, so the two clusters grow one
 * after the other. Without a commit it measures today's alone. `--json` prints the figures alone; `--nodes N` ends at
 * another size, of at least 10.
 */
import { parseArgs } from 'node:util';
import { clock } from '../build/host.ts';
import type { NamespaceCluster } from '../test/cluster/namespaces/cluster.ts';
import { transcribe } from '../test/cluster/transcript.ts';
import { ROOT } from '../test/images.ts';
import { builtAgent } from './built-cluster.ts';
import { sourcesOf } from './earlier.ts';
import { seconds, table, verdict } from './figures.ts';
import { allowManyNeighbours } from './neighbours.ts';
import { medianOf } from './node-usage.ts';
import {
  type Cost,
  type EventCost,
  growTo,
  type Idle,
  measureDeath,
  measureIdle,
  measureJoins,
} from './scale-events.ts';

const FEW = 5;
/** An agent does more in its first minute, and then releases the memory of its start. */
const CALM_MS = 65_000;
/** Timers that adapt to this machine's load would change the beats of the page, which every node hears, with the size. */
const NODE_YAML = 'consensus: { timers: normal }';
/** Five nodes that started together do their work of each minute together; many do it at any time. */
const IDLE_MS = { few: 60_000, between: 15_000, many: 30_000 };
const AIMS = { idleShare: 1 / 3, idleGrowth: 1.2, joinGrowth: 1.5 };

interface Size {
  readonly nodes: number;
  readonly idle: Idle;
  readonly join?: EventCost;
  readonly death?: EventCost;
}

interface Run {
  readonly name: string;
  readonly sizes: readonly Size[];
}

const { values, positionals } = parseArgs({
  options: { json: { type: 'boolean' }, nodes: { type: 'string' } },
  allowPositionals: true,
});
const [commit] = positionals;
const most = Number(values.nodes ?? 50);
if (!Number.isInteger(most) || most < 10) throw new Error('--nodes must be at least 10');
const sizes = [...[10, 25, 50].filter((size) => size + 3 <= most), most];
const say = (line: string) => void (values.json ? process.stderr : process.stdout).write(`${line}\n`);

await using made = new AsyncDisposableStack();
made.defer(allowManyNeighbours());
const agents = [{ name: 'now', ...(await builtAgent(ROOT, made)) }];
if (commit !== undefined)
  agents.push({ name: commit, ...(await builtAgent(await sourcesOf(commit, made), made)) });
const [clusters] = await Promise.all([
  Promise.all(agents.map(async ({ name, form }) => ({ name, cluster: await form(FEW, NODE_YAML) }))),
  clock.pause(CALM_MS),
]);
const few = await Promise.all(clusters.map(({ cluster }) => measureIdle(cluster, IDLE_MS.few)));
const runs: Run[] = [];
for (const [at, { name, cluster }] of clusters.entries()) {
  runs.unshift({ name, sizes: [{ nodes: FEW, idle: few[at] as Idle }, ...(await grow(name, cluster))] });
  await cluster.dispose();
}
process.stdout.write(values.json ? `${JSON.stringify({ runs, aims: AIMS }, undefined, 2)}\n` : report());

async function grow(name: string, cluster: NamespaceCluster): Promise<Size[]> {
  const measured: Size[] = [];
  try {
    for (const nodes of sizes) {
      const joins = nodes === sizes[0] || nodes === most ? 2 : 1;
      await growTo(cluster, nodes - joins);
      const idle = await measureIdle(cluster, nodes === most ? IDLE_MS.many : IDLE_MS.between);
      const join = await measureJoins(cluster, idle, joins);
      measured.push({ nodes, idle, join, death: await measureDeath(cluster, idle) });
      const cost = `costs each client ${join.agentMs.toFixed(0)} ms`;
      say(`${name}, ${nodes} nodes: a node is ready after ${seconds(join.ms)} s, and ${cost}`);
    }
    return measured;
  } catch (error) {
    process.stderr.write(await transcribe(cluster, 'bench scale'));
    throw error;
  }
}

function report(): string {
  const rows = (what: string, digits: number, of: (size: Size) => number | undefined) =>
    runs.map((run, at) => [
      at === 0 ? what : '',
      run.name,
      ...run.sizes.map((it) => of(it)?.toFixed(digits) ?? ''),
    ]);
  const head = (title: string) => [title, 'agent', ...[FEW, ...sizes].map((nodes) => `${nodes} nodes`)];
  const costs = (of: (size: Size) => Cost | undefined) => [
    ...rows("CPU of a client's agent, ms", 1, (it) => of(it)?.agentMs),
    ...rows("CPU of a voter's agent, ms", 1, (it) => of(it)?.voterMs),
    ...rows("CPU of a client's engines, ms", 1, (it) => of(it)?.enginesMs),
    ...rows('packets of a client', 0, (it) => of(it)?.packets),
    ...rows('bytes of a client', 0, (it) => of(it)?.bytes),
    ...rows('writes to etcd', 1, (it) => of(it)?.etcdWrites),
  ];
  const event = (title: string, until: string, of: (size: Size) => EventCost | undefined) =>
    table([head(title), ...rows(`ms until ${until}`, 0, (it) => of(it)?.ms), ...costs(of)]);
  const idle = table([
    head('idle at normal timers, in each second'),
    ...rows('CPU of the median agent, %', 2, idleCpu),
    ...rows('RSS of the median agent, MiB', 1, (it) => medianOf(it.idle.usages).agentRssMiB),
    ...costs((it) => it.idle.perSecond),
  ]);
  const join = event('one join, beyond idling', 'it is ready', (it) => it.join);
  return ['', idle, join, event('one death, beyond idling', 'it is known', (it) => it.death), aims()].join(
    '\n',
  );
}

function aims(): string {
  const [now, before] = [runs.at(-1)?.sizes ?? [], runs.at(-2)?.sizes];
  const row = (what: string, ratio: number, aim: number) => [
    what,
    ratio.toFixed(2),
    aim.toFixed(2),
    verdict(ratio <= aim),
  ];
  const share = (at: number) =>
    row(
      `idle CPU at ${now.at(at)?.nodes} nodes, of ${commit}`,
      idleCpu(now.at(at)) / idleCpu(before?.at(at)),
      AIMS.idleShare,
    );
  const joinMs = (at: number) => now.at(at)?.join?.agentMs ?? Number.NaN;
  return table([
    ['aim', 'ratio', 'at most', ''],
    ...(before === undefined ? [] : [share(0), share(-1)]),
    row(
      `idle CPU at ${most} nodes, of that at ${FEW}`,
      idleCpu(now.at(-1)) / idleCpu(now[0]),
      AIMS.idleGrowth,
    ),
    row(`CPU of a join at ${most} nodes, of that at ${sizes[0]}`, joinMs(-1) / joinMs(1), AIMS.joinGrowth),
  ]);
}

function idleCpu(size: Size | undefined): number {
  return medianOf(size?.idle.usages ?? []).agentCpu;
}
