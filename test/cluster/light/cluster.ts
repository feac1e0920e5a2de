/** A cluster of light nodes: starts the processes that run them, and is the switch between them. */
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import type { StepName } from '../../../agent/base/config/settings.ts';
import { clock } from '../../../agent/base/host.ts';
import type { COMMANDS } from './commands.ts';
import type { Host, Switch } from './host-program.ts';
import { type Call, createLink } from './link.ts';
import { addressOf } from './machine.ts';
import type { Sight } from './sight.ts';
import type { Announcement } from './stand-ins/gossip.ts';

export interface Shape {
  readonly nodes: number;
  /** The others are thin, see `thin.ts`. */
  readonly whole: number;
  readonly timers: StepName;
  readonly hasSlurm: boolean;
}

export interface LightCluster {
  readonly shape: Shape;
  /** Of all nodes; the whole ones come first. */
  readonly numbers: readonly number[];
  /** Requests of the peer channel that each address has sent or received, and the bytes of all, with their answers. */
  readonly peers: { readonly requests: ReadonlyMap<string, number>; readonly bytes: number };
  powerOn(numbers: readonly number[]): Promise<void>;
  powerOff(numbers: readonly number[], noticedMs?: number): Promise<void>;
  /** The nodes that are on. */
  look(): Promise<Sight[]>;
  command(number: number, name: keyof typeof COMMANDS): Promise<unknown>;
  /** Of each process; `whole` is 0 for one with thin nodes. */
  usage(): Promise<(ReturnType<Host['usage']> & { readonly whole: number })[]>;
  end(): Promise<void>;
}

/** Serf's time to report a dead member on a small LAN. */
const FAILED_MS = 6_000;
/** The agent reads Serf's members at most this often. */
const GOSSIP_MS = 1_000;
const REBOOT_MS = 1_000;
/** Whole nodes in the process of the thin ones: one lends while the other is off. */
const LENDERS = 2;
const MOST_TENDED = 200;
const NODE_FLAGS = ['--max-old-space-size=6144', '--max-semi-space-size=64'];

export async function startLightCluster(shape: Shape): Promise<LightCluster> {
  const { nodes, whole, timers, hasSlurm } = shape;
  const numbers = Array.from({ length: nodes }, (_, index) => index + 1);
  const isInSecond = (number: number) => (nodes > whole ? number > whole - LENDERS : number % 2 === 0);
  const groups = [numbers.filter((it) => !isInSecond(it)), numbers.filter(isInSecond)];
  const hostAt = new Map(numbers.map((number) => [addressOf(number), Number(isInSecond(number))]));
  const peers = { requests: new Map<string, number>(), bytes: 0 };
  const members = new Map<string, Announcement>();
  const news = new Map<string, Announcement>();
  const isOn = new Set<number>();
  const hostOf = (address: string) => hosts[hostAt.get(address) ?? 0] as Call<Host>;
  const toHosts = async (method: 'powerOn' | 'powerOff', some: readonly number[]) => {
    for (const number of some) isOn[method === 'powerOn' ? 'add' : 'delete'](number);
    await Promise.all(hosts.map((call) => call(method, some)));
  };
  const announce = (member: Announcement) => {
    members.set(member.address, member);
    news.set(member.address, member);
  };
  const powerOff: LightCluster['powerOff'] = async (some, noticedMs = FAILED_MS) => {
    await toHosts('powerOff', some);
    clock.afterIfRunning(noticedMs, () => {
      const dead = some.flatMap((number) => (isOn.has(number) ? [] : (members.get(addressOf(number)) ?? [])));
      for (const member of dead) announce({ ...member, status: 'failed' });
    });
  };
  const own: Omit<Switch, 'ready'> = {
    announce,
    async send(packet) {
      for (const end of [packet.from, packet.to]) peers.requests.set(end, (peers.requests.get(end) ?? 0) + 1);
      const reply = await hostOf(packet.to)('receive', packet);
      peers.bytes += (packet.body?.length ?? 0) + (reply.body?.length ?? 0);
      return reply;
    },
    async restart(number) {
      // A real boot outlasts Serf's patience.
      await powerOff([number], 0);
      await clock.pause(REBOOT_MS);
      await toHosts('powerOn', [number]);
    },
  };
  const started = await Promise.all(groups.map(() => startHost(own)));
  const hosts: Call<Host>[] = started.map(({ call }) => call);
  const common = { key: randomBytes(32).toString('base64'), expect: whole, timers, hasSlurm };
  const specs = groups.map((group) =>
    group.map((number) => ({
      ...common,
      number,
      isThin: number > whole,
      takesNoRoles: nodes > whole && isInSecond(number),
      tendsRarely: number > whole && nodes > MOST_TENDED,
    })),
  );
  await Promise.all(hosts.map((call, at) => call('install', specs[at] ?? [])));
  const stopGossip = clock.every(GOSSIP_MS, () => {
    if (news.size > 0) for (const call of hosts) void call('hear', [...news.values()]);
    news.clear();
  });
  return {
    ...{ shape, numbers, peers, powerOff },
    powerOn: (some) => toHosts('powerOn', some),
    look: async () => (await Promise.all(hosts.map((call) => call('look', undefined)))).flat(),
    command: (number, name) => hostOf(addressOf(number))('command', { number, name }),
    usage: () =>
      Promise.all(
        hosts.map(async (call, at) => {
          const group = groups[at] ?? [];
          return {
            ...(await call('usage', undefined)),
            whole: group.some((it) => it > whole) ? 0 : group.length,
          };
        }),
      ),
    async end() {
      stopGossip();
      await Promise.all(started.map(({ end }) => end()));
    },
  };
}

async function startHost(own: Omit<Switch, 'ready'>) {
  const child = fork(path.join(import.meta.dirname, 'host-program.ts'), {
    execArgv: [...process.execArgv, ...NODE_FLAGS],
    serialization: 'advanced',
  });
  const [ready, ended] = [Promise.withResolvers<undefined>(), Promise.withResolvers<void>()];
  let isEnding = false;
  child.once('exit', (code, signal) => {
    if (!isEnding) throw new Error(`a process of light nodes exited with ${signal ?? code}`);
    ended.resolve();
  });
  // Packets that are under way at the end.
  child.on('error', () => {});
  const call = createLink<Host>(child, { ...own, ready: ready.resolve });
  await ready.promise;
  const end = () => {
    isEnding = true;
    void call('exit', undefined);
    return ended.promise;
  };
  return { call, end };
}
