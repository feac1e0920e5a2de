/** A process that runs light nodes. `cluster.ts` starts it, and carries its packets and its gossip. */
import { setPriority } from 'node:os';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { createLog } from '../../../agent/base/log.ts';
import { readVersions } from '../../../agent/cluster/discovery/versions.ts';
import { type Facts, readFacts } from '../../../agent/node/status/facts.ts';
import { COMMANDS } from './commands.ts';
import { createLink } from './link.ts';
import * as disks from './machine.ts';
import { bootNode, type LightNode } from './node.ts';
import { sightOf } from './sight.ts';
import { type Announcement, createGossip } from './stand-ins/gossip.ts';
import { type Cable, createCable, type Packet, type Reply } from './stand-ins/lan.ts';
import { createLender } from './thin.ts';
import { countTraffic } from './traffic.ts';

/** What this process asks of the cluster. */
export interface Switch {
  ready(nothing: undefined): void;
  send(packet: Packet): Promise<Reply>;
  announce(member: Announcement): void;
  restart(number: number): Promise<void>;
}

export type Host = typeof host;

interface Running {
  readonly machine: disks.Machine;
  readonly node: LightNode;
  readonly cable: Cable;
  readonly build: string;
}

const machines = new Map<number, disks.Machine>();
/** Read before the first boot, which saves the cores a thousand new identities in the measured time. */
const firstFacts = new Map<number, Facts>();
/** By address. */
const running = new Map<string, Running>();
/** Until the controllers of its last boot have ended, a machine does not boot. */
const endings = new Map<number, Promise<void>>();
/** Warnings and errors of all nodes, and how often each came. */
const complaints: Record<string, number> = {};
const traffic = countTraffic();
const delays = monitorEventLoopDelay({ resolution: 50 });
const { etcd } = await readVersions(disks.FOLDER);
const gossip = createGossip((member) => void call('announce', member));
const lender = createLender(() =>
  [...running.values()].flatMap(({ machine, node }) => (machine.isThin ? [] : node.context)),
);

const factsOf = ({ paths }: disks.Machine) => readFacts(paths, {}, { mayCreateIdentity: true });

async function boot(machine: disks.Machine): Promise<void> {
  const { number, address, name } = machine;
  await endings.get(number);
  disks.emptyRunFolder(machine);
  const facts = firstFacts.get(number) ?? (await factsOf(machine));
  firstFacts.delete(number);
  const cable = createCable(address, (packet) => call('send', packet));
  const write = (line: string) => {
    if (running.get(address)?.cable !== cable) return;
    if (process.env.LIGHT_LOG) process.stderr.write(`${process.uptime().toFixed(1)} ${name} ${line}`);
    const text = line.slice(3, 120).trim();
    if (line < '<5>') complaints[text] = (complaints[text] ?? 0) + 1;
  };
  const restart = () => {
    disks.setBuild(machine, disks.BUILDS.new);
    void call('restart', number);
  };
  const node = await bootNode({
    machine,
    facts,
    cable,
    gossip,
    lender,
    etcd,
    restart,
    log: createLog({ write }),
  });
  running.set(address, { machine, node, cable, build: disks.buildOf(machine) });
}

const host = {
  async install(specs: readonly disks.MachineSpec[]) {
    // Their slurmds inherit it: real voters and controllers do not share a processor with a thousand of them.
    if (specs.some(({ tendsRarely }) => tendsRarely)) setPriority(10);
    for (const machine of specs.map(disks.installMachine)) {
      machines.set(machine.number, machine);
      firstFacts.set(machine.number, await factsOf(machine));
    }
    delays.enable();
  },
  async powerOn(numbers: readonly number[]) {
    await Promise.all(numbers.flatMap((number) => machines.get(number) ?? []).map(boot));
  },
  powerOff(numbers: readonly number[]) {
    for (const number of numbers) {
      const { node } = running.get(disks.addressOf(number)) ?? {};
      running.delete(disks.addressOf(number));
      if (node !== undefined) endings.set(number, node.cutPower());
    }
  },
  receive: async (packet: Packet): Promise<Reply> =>
    (await running.get(packet.to)?.cable.receive(packet)) ?? {},
  hear: (news: readonly Announcement[]) => gossip.hear(news),
  look: () =>
    [...running.values()].map(({ machine, node, build }) =>
      sightOf(node, machine.number, build, machine.isThin),
    ),
  async command({ number, name }: { number: number; name: keyof typeof COMMANDS }) {
    const { node } = running.get(disks.addressOf(number)) ?? {};
    if (node === undefined) throw new Error(`${disks.nameOf(number)} is off`);
    return COMMANDS[name](node.context);
  },
  /** Counts since the start, but the longest stall since the last call. */
  usage() {
    const [{ user, system }, stallMs] = [process.cpuUsage(), delays.max / 1e6];
    delays.reset();
    return {
      ...traffic(),
      complaints,
      stallMs,
      cpuMs: (user + system) / 1_000,
      rssBytes: process.memoryUsage.rss(),
    };
  },
  exit: () => void setImmediate(() => process.exit()),
};

const call = createLink<Switch>(process, host);
process.once('disconnect', host.exit);
await call('ready', undefined);
