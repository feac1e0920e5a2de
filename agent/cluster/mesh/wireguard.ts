import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import type { KernelWatch } from '../../base/host/netlink.ts';
import type { InterfaceNews } from '../../base/host/netlink-messages.ts';
import { boottime, files, netlink } from '../../base/host.ts';
import { createTurns } from '../engine/serial-queue.ts';
import type { Units } from '../engine/units.ts';
import {
  type Dump,
  type MeshConfig,
  type PeerChanges,
  parseDump,
  renderChanges,
  renderConfig,
} from './config.ts';
import { createInterface, type Driver, driverOf, removeInterface } from './driver.ts';
import { apply, type Interface, interfaceError, look, planInterface } from './interface.ts';
import { madeInterface } from './made-interface.ts';
import { createAddressHolder } from './service-address.ts';
import { wg } from './wg-program.ts';

interface WantedMesh {
  /** Ours, without a prefix. */
  readonly address: string;
  /** Bits of the range. */
  readonly prefix: number;
  readonly mtu: number;
  /** base64 of our key; an interface with another key and strange addresses belongs to somebody else. */
  readonly publicKey: string;
  readonly isOurs: (address: string) => boolean;
}

/** Speaks to ip(8) and wg(8). */
export interface Wireguard {
  /**
   * The interface is there, up, and has our address and the held ones, and no others.
   *
   * @throws AgentError `mesh.*`
   */
  ensure(wanted: WantedMesh, signal?: AbortSignal): Promise<Driver>;
  /** @throws AgentError `mesh.silent` when the interface does not answer as WireGuard's do */
  dump(signal?: AbortSignal): Promise<Dump>;
  /** Peers that stay keep their sessions. @throws AgentError `mesh.port-busy`, `mesh.config` */
  configure(config: MeshConfig, signal?: AbortSignal, only?: PeerChanges): Promise<void>;
  /** @param call the interface may no longer be as it was ensured @returns undefined where the kernel does not tell */
  watch?(call: () => void): KernelWatch | undefined;
  /**
   * Give the node a service address until then (ms since boot), or for longer than before. The kernel takes it away
   * when the time is over, also while this process is suspended or dead.
   *
   * @throws AgentError `mesh.not-ready`, `mesh.permission`, `mesh.interface`
   */
  holdAddress(address: string, untilMs: number): Promise<void>;
  /** Settles when the node does not have it any more, or never had it. */
  releaseAddress(address: string): Promise<void>;
  tearDown(): Promise<void>;
}

export function createWireguard(run: string, name: string, units: Units): Wireguard {
  const made = madeInterface(run);
  const holder = createAddressHolder(name);
  /** Until when, in ms since boot. */
  const held = new Map<string, number>();
  let wanted: WantedMesh | undefined;
  // One look and what follows from it at a time: else a released address could come back.
  const { exclusive } = createTurns();

  const isOver = (untilMs: number) => boottime.sinceBootMs() >= untilMs;

  /** It may have been released while others had their turn: then it is not given. */
  async function give(address: string): Promise<void> {
    const untilMs = held.get(address);
    if (untilMs === undefined) return;
    await holder.hold(`${address}/32`, untilMs);
    // All programs of the machine may have been suspended together.
    if (isOver(held.get(address) ?? 0)) await takeAway(address);
  }

  const takeAway = (address: string) => apply([`address del ${address}/32 dev ${name}`]);

  /** With another name in the settings the former interface goes: it has the port and the address. */
  async function followName(): Promise<void> {
    const before = await made.read();
    if (before === name) return;
    await removeInterface({ name: before, units });
    await made.write(name);
  }

  async function setAddresses(now: Interface, { address, prefix, mtu }: WantedMesh): Promise<void> {
    const current = [...held].filter(([, untilMs]) => !isOver(untilMs)).map(([one]) => one);
    // Of the last run of the agent: the roles resume or release them.
    const inherited = (now.expiring ?? []).filter((one) => !held.has(one.replace('/32', '')));
    const addresses = [...current.map((one) => `${one}/32`), ...inherited];
    await apply(planInterface(name, now, { address: `${address}/${prefix}`, held: addresses, mtu }));
    for (const one of current) await give(one);
  }

  return {
    ensure: (next, signal) =>
      exclusive(async () => {
        let now = await existing(name, units, signal);
        if (now?.addresses.some((address) => !next.isOurs(address))) {
          const { stdout } = await wg(['show', name, 'public-key'], { signal });
          const strange = stdout.trim() !== next.publicKey && stdout.trim() !== '(none)';
          if (strange) throw taken(name, `it has the addresses ${now.addresses.join(', ')} and another key`);
        }
        await followName();
        now ??= await createInterface({ name, units, signal });
        wanted = next;
        await setAddresses(now, next);
        return driverOf(now) ?? 'kernel';
      }),
    async dump(signal) {
      const { code, stdout, stderr } = await wg(['show', name, 'dump'], { signal });
      if (code === 0) return parseDump(stdout);
      throw new AgentError({
        code: 'mesh.silent',
        exit: 'internal',
        message: `${name} does not respond like a WireGuard interface`,
        evidence: stderr.trim(),
      });
    },
    watch: (call) => netlink.watchInterfaces((news) => mayBeDamage(news, name, wanted?.mtu) && call()),
    configure: (config, signal, only) => configure(name, config, signal, only),
    holdAddress(address, untilMs) {
      // Several times in each lease: for longer than before it takes one program, not two.
      const isFirst = !held.has(address);
      held.set(address, untilMs);
      return exclusive(async () => {
        if (isFirst && !(wanted !== undefined && (await look(name))?.up)) {
          held.delete(address);
          throw notReady(name, address);
        }
        await give(address);
      });
    },
    releaseAddress(address) {
      held.delete(address);
      return exclusive(async () => {
        const now = await look(name);
        if (now?.addresses.includes(`${address}/32`)) await takeAway(address);
      });
    },
    tearDown: () =>
      exclusive(async () => {
        held.clear();
        holder.end();
        wanted = undefined;
        await removeInterface({ name: await made.read(), units });
        // An earlier version of the agent kept the private key there.
        await files.remove(path.join(run, 'wireguard.conf'));
        await made.remove();
      }),
  };
}

async function configure(
  name: string,
  config: MeshConfig,
  signal?: AbortSignal,
  only?: PeerChanges,
): Promise<void> {
  const { code, stderr } = await (only === undefined
    ? wg(['syncconf', name, '/dev/stdin'], { input: renderConfig(config), signal })
    : wg(['set', name, ...renderChanges(only)], { signal }));
  if (code !== 0) throw refusedConfig(config.port, stderr);
}

/** Service addresses are the roles' business. @param news absent when some were lost. Pure. */
function mayBeDamage(news: InterfaceNews | undefined, name: string, mtu: number | undefined): boolean {
  if (news === undefined) return true;
  return news.name === name && (news.kind === 'link' ? news.mtu !== mtu : news.prefix !== 32);
}

async function existing(name: string, units: Units, signal?: AbortSignal): Promise<Interface | undefined> {
  const now = await look(name, signal);
  if (now === undefined) return undefined;
  const driver = driverOf(now);
  if (driver === undefined) throw taken(name, `its type is ${now.kind ?? 'physical'}`);
  if (driver === 'wireguard-go') {
    const { code, stderr } = await wg(['show', name, 'public-key'], { signal });
    if (code !== 0) {
      if ((await units.observe('wireguard')).state !== 'running') throw taken(name, stderr.trim());
      await removeInterface({ name, units });
      return await look(name, signal);
    }
  }
  return now;
}

function refusedConfig(port: number, stderr: string): AgentError {
  if (/Address already in use/i.test(stderr)) {
    return new AgentError({
      code: 'mesh.port-busy',
      exit: 'internal',
      message: `another program uses UDP port ${port}, which the mesh needs`,
      evidence: stderr.trim(),
      fix: `stop it (ss -ulpn 'sport = :${port}' names it), or set mesh.port`,
    });
  }
  const { code, message } = interfaceError('', stderr);
  return new AgentError({
    code: code === 'mesh.permission' ? code : 'mesh.config',
    exit: 'internal',
    message: code === 'mesh.permission' ? message : 'WireGuard refused its configuration',
    evidence: stderr.trim(),
  });
}

function taken(name: string, evidence: string): AgentError {
  return new AgentError({
    code: 'mesh.interface-taken',
    exit: 'internal',
    message: `the interface ${name} belongs to another program`,
    evidence,
    fix: `remove it (ip link delete ${name}), or set mesh.interface to another name`,
  });
}

function notReady(name: string, address: string): AgentError {
  return new AgentError({
    code: 'mesh.not-ready',
    exit: 'internal',
    message: `cannot assign ${address}: ${name} is not up`,
  });
}
