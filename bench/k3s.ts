/**
 * What the agent adds to a real k3s, against the same k3s started by hand on the same hosts, in one run:
 *
 *   CLUSTEROS_K3S=/path/to/k3s npm run bench:k3s [-- first|idle|cluster]
 *
 * `first`: the start of the first server. `idle`: the agent's idle processor time. `cluster`: a wiped node, and the power cut
 * of a server. A kubelet sets vm.overcommit_memory, kernel.panic and kernel.panic_on_oops of this machine.
 */
import { REAL_K3S } from '../test/cluster/k3s/files.ts';
import { median, seconds, table, verdict } from './figures.ts';
import { measureCluster } from './k3s-cluster.ts';
import { measureFirst, measureIdle } from './k3s-first.ts';
import type { Pair } from './k3s-hosts.ts';

const AIMS = { first: 1.1, failover: 1.2, wiped: 1.3, idlePercent: 0.5 };
/** The same start takes 8 to 17 s inside k3s (1.34). */
const ROUNDS = 7;

if (REAL_K3S === undefined) {
  process.stderr.write('bench:k3s needs a real k3s: set CLUSTEROS_K3S=/path/to/k3s\n');
  process.exit(2);
}
const parts = process.argv.slice(2);
const wants = (part: string) => parts.length === 0 || parts.includes(part);
const rows = [['what', 'with the agent', 'plain', 'figure', 'aim', '']];

if (wants('first')) {
  const pairs: Pair[] = [];
  for (let round = 0; round < ROUNDS; round++) pairs.push(await measureFirst());
  compare('first server ready, s', pairs, AIMS.first);
}
if (wants('idle')) {
  const { ours, plain } = await measureIdle();
  const figures = [ours, plain, ours - plain, AIMS.idlePercent].map((percent) => percent.toFixed(2));
  rows.push([
    'idle agent with and without k3s, % of a core',
    ...figures,
    verdict(ours - plain < AIMS.idlePercent),
  ]);
}
if (wants('cluster')) {
  const { wiped, failover } = await measureCluster();
  compare('wiped node Ready again, s', [wiped], AIMS.wiped);
  compare('power cut to the first answer, s', [failover], AIMS.failover);
}
process.stdout.write(`${table(rows)}\n`);

function compare(what: string, pairs: readonly Pair[], aim: number): void {
  const [ours, plain] = [median(pairs.map((it) => it.ours)), median(pairs.map((it) => it.plain))];
  rows.push([
    what,
    seconds(ours),
    seconds(plain),
    (ours / plain).toFixed(2),
    `${aim}`,
    verdict(ours <= aim * plain),
  ]);
  process.stderr.write(
    `${what}: ${pairs.map((it) => `${seconds(it.ours)} against ${seconds(it.plain)}`).join(', ')}\n`,
  );
}
