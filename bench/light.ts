/**
 * `npm run bench:light`: a large cluster of light nodes (test/cluster/light/README.md) on this machine, with a real etcd and
 * a real SLURM. All nodes are powered on at once, a rack is lost and returns, the key is rotated, and the image upgraded.
 *
 *   --nodes N       size of the cluster (200)
 *   --whole N       how many run all controllers; the others are thin (50 of up to 200 nodes, else 20)
 *   --events A,B    after the first power-on: idle, rack-lost, power-on, rotation, upgrade (all of these)
 *   --timers STEP   consensus.timers (slow)
 *   --limit S       seconds for the whole run (900)
 *   --image NAME    a Docker image of Debian 13 or its archive (the test image)
 *   --no-slurm      no container, and this machine's etcd
 *   --json          print the figures alone
 */
import { parseArgs } from 'node:util';
import { steps } from '../agent/base/config/steps.ts';
import { findEngine } from '../build/docker/engine.ts';
import { findImage } from '../build/docker/image.ts';
import { EVENTS, type EventName } from '../test/cluster/light/events.ts';
import { type Result, runLight } from '../test/cluster/light/run.ts';
import { TEST_IMAGES, testImage } from '../test/images.ts';
import { table } from './figures.ts';

const STAND_INS =
  'Serf, beacons, the WireGuard device, TLS between agents, systemd, disks, slots and reboots';
const [FEWEST, MOST] = [7, 1_000];

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    ...{ nodes: text, whole: text, events: text, timers: text, limit: text, image: text },
    ...{ 'no-slurm': { type: 'boolean' }, json: { type: 'boolean' } },
  },
});
const nodes = wholeNumber('nodes', 200, FEWEST, MOST);
const whole = wholeNumber('whole', nodes > 200 ? 20 : Math.min(nodes, 50), FEWEST, nodes);
const limitSeconds = wholeNumber('limit', 900, 1, 86_400);
const timers = oneOf(
  'timers',
  values.timers ?? 'slow',
  steps().map(({ name }) => name),
);
const events = ['power-on', ...(values.events ?? 'idle,rack-lost,power-on,rotation,upgrade').split(',')]
  .filter(Boolean)
  .map((name) => oneOf('events', name, Object.keys(EVENTS) as EventName[]));
const image = values['no-slurm'] ? undefined : await imageWithSlurm();

const results: Result[] = [];
try {
  for await (const result of runLight({ nodes, whole, timers, events, limitSeconds }, image)) {
    results.push(result);
    say(`${result.event}: ${endOf(result)}`);
    const complaints = Object.entries(result.complaints).sort(([, a], [, b]) => b - a);
    for (const [words, times] of complaints.slice(0, 5)) say(`  logged ${times} times: ${words}`);
  }
} finally {
  const shape = { nodes, whole, timers, slurm: image !== undefined, standIns: STAND_INS };
  process.stdout.write(values.json ? `${JSON.stringify({ ...shape, results }, undefined, 2)}\n` : report());
}
process.exitCode = Number(results.some(({ lacking }) => lacking.length > 0));

function report(): string {
  const row = (what: string, figure: (result: Result) => number | undefined, digits = 0) => [
    what,
    ...results.map((result) => figure(result)?.toFixed(digits) ?? 'unknown'),
  ];
  const rows = [
    ['', ...results.map(({ event }, at) => (event === 'power-on' && at > 0 ? 'rack returns' : event))],
    ['ended after', ...results.map(endOf)],
    row('a whole node: CPU, ms', ({ node }) => node.cpuMs),
    row('a whole node: requests to etcd', ({ node }) => node.etcdRequests),
    row('a whole node: kB from etcd', ({ node }) => node.etcdBytes / 1e3),
    row('etcd: writes', ({ etcd }) => etcd.writes),
    row('etcd: requests', ({ etcd }) => Object.values(etcd.requests).reduce((sum, it) => sum + it, 0)),
    row('etcd: MB sent', ({ etcd }) => etcd.bytes / 1e6, 1),
    row('etcd: CPU of all voters, s', ({ etcd }) => etcd.cpuMs / 1e3, 1),
    row('etcd: CPU of the busiest voter, s', ({ etcd }) => etcd.busiestCpuMs / 1e3, 1),
    row('peer requests', ({ peers }) => peers.requests),
    row('peer requests of the busiest node', ({ peers }) => peers.busiest),
    row('peer requests and answers, MB', ({ peers }) => peers.bytes / 1e6, 1),
    ...(image === undefined ? [] : [row('slurmctld: CPU, s', (it) => it.slurmctldCpuMs / 1e3, 1)]),
    row('this machine: cores busy, %', ({ rig }) => rig.busy * 100),
    row('this machine: longest stall of the nodes, s', ({ rig }) => rig.stallMs / 1e3, 1),
    row('this machine: memory of the nodes, MB', ({ rig }) => rig.rssBytes / 1e6),
  ];
  const thin = whole < nodes ? `; ${nodes - whole} are thin, and neither watch etcd nor poll its voters` : '';
  const real = image === undefined ? 'etcd; no SLURM' : 'etcd, slurmctld, a slurmd for each node';
  return `\n${nodes} light nodes, timers ${timers}${thin}\nreal: ${real}\nstand-ins: ${STAND_INS}\n\n${table(rows)}`;
}

function endOf({ seconds, lacking }: Result): string {
  return lacking.length === 0
    ? `${seconds.toFixed(1)} s`
    : `NOT in ${seconds.toFixed(0)} s: ${lacking.join('; ')}`;
}

async function imageWithSlurm(): Promise<string> {
  const named = values.image ?? (await testImage('debian-13', 'docker')).image;
  return findImage(await findEngine(process.env, new AbortController().signal), {
    named,
    output: TEST_IMAGES,
    say,
  });
}

function wholeNumber(flag: 'nodes' | 'whole' | 'limit', usual: number, least: number, most: number): number {
  const value = Number(values[flag] ?? usual);
  return Number.isInteger(value) && value >= least && value <= most
    ? value
    : refuse(flag, `a whole number from ${least} to ${most}`);
}

function oneOf<Name extends string>(flag: string, given: string, names: readonly Name[]): Name {
  return names.find((name) => name === given) ?? refuse(flag, `one of ${names.join(', ')}`);
}

function refuse(flag: string, expected: string): never {
  say(`invalid value for --${flag}: expected ${expected}`);
  return process.exit(2);
}

function say(line: string): void {
  process.stderr.write(`${line}\n`);
}
