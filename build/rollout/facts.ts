/** What a machine is: a script that only looks, and what its words mean. Pure. */

import { z } from 'zod';
import { formatIPv4, inNetwork, parseNetwork } from '../../settings/ipv4.ts';
import { type AgentStatus, freshIn } from '../docker/agents.ts';
import { script } from './script.ts';

export const FACTS_SCRIPT = script('check.sh');

/** A file system that lsblk does not know, as in a container, is in use nevertheless. */
const part = { fstype: z.string().nullish(), label: z.string().nullish(), mountpoint: z.string().nullish() };
const disksSchema = z.object({
  blockdevices: z.array(
    z.looseObject({
      name: z.string(),
      type: z.string(),
      size: z.coerce.number(),
      model: z.string().nullish(),
      serial: z.string().nullish(),
      ...part,
      children: z.array(z.looseObject(part)).default([]),
    }),
  ),
});

export interface Facts {
  readonly hostname: string;
  readonly arch: string;
  /** `debian-13`, as bases are called. */
  readonly release: string;
  readonly system: string;
  readonly processors: number;
  readonly memoryBytes: number;
  readonly availableBytes: number;
  readonly firmware: 'uefi' | 'bios' | 'none';
  readonly secureBoot: boolean;
  /** `none`, `integrity` or `confidentiality`; undefined on a kernel without it. */
  readonly lockdown: string | undefined;
  /** Whether its kernel has kexec, and has not switched it off. */
  readonly kexec: boolean;
  readonly perl: boolean;
  readonly container: string | undefined;
  readonly systemd: boolean;
  readonly disks: readonly Disk[];
  readonly freeBytes: number;
  readonly root: boolean;
  /** Its clock minus ours. */
  readonly clockOffsetSeconds: number;
  /** Networks of the machine that overlap the mesh's range. */
  readonly meshConflicts: readonly string[];
  readonly agentInstalled: boolean;
  readonly agent: AgentStatus | undefined;
  /** The same for two addresses of one machine. */
  readonly machineMark: string;
}

interface Disk {
  readonly name: string;
  readonly bytes: number;
  readonly model: string | undefined;
  readonly serial: string | undefined;
  /** File systems on it, such as `ext4 root`. */
  readonly contents: readonly string[];
}

interface Around {
  /** When the answer came, by our clock, seconds since 1970. */
  readonly nowSeconds: number;
  readonly meshRange: string;
}

/** What a script with `fact` has said, by name; empty for what it has not. */
export function sayingsIn(output: string): (name: string) => string {
  const said = new Map(
    output
      .split('\x1e')
      .slice(1)
      .map((part) => {
        const [name = '', ...lines] = part.split('\n');
        return [name, lines.join('\n').trim()] as const;
      }),
  );
  return (name) => said.get(name) ?? '';
}

export function factsIn(output: string, { nowSeconds, meshRange }: Around): Facts {
  const fact = sayingsIn(output);
  const release = releaseIn(fact('release'));
  const agent = freshIn(fact('status'));
  const hostname = fact('hostname');
  const container = ['', 'none'].includes(fact('container')) ? undefined : fact('container');
  return {
    hostname,
    arch: fact('arch'),
    release: [release.ID, release.VERSION_ID].filter(Boolean).join('-'),
    system: release.PRETTY_NAME ?? 'unknown',
    processors: Number(fact('processors')) || 0,
    memoryBytes: kibibytes(/^MemTotal: +(\d+)/m.exec(fact('memory'))?.[1]),
    availableBytes: kibibytes(/^MemAvailable: +(\d+)/m.exec(fact('memory'))?.[1]),
    firmware: container !== undefined ? 'none' : fact('uefi') ? 'uefi' : 'bios',
    secureBoot: fact('secureboot') === '1',
    lockdown: /\[(\w+)\]/.exec(fact('lockdown'))?.[1],
    kexec: fact('kexec') === '0',
    perl: fact('perl') !== '',
    container,
    systemd: fact('init') === 'systemd',
    disks: disksIn(fact('disks')),
    freeBytes: kibibytes(/\n\S+ +\d+ +\d+ +(\d+)/.exec(fact('free'))?.[1]),
    root: fact('root') === 'yes',
    clockOffsetSeconds: Number(fact('time')) - nowSeconds,
    meshConflicts: agent === undefined ? conflictsIn(fact('addresses'), fact('routes'), meshRange) : [],
    agentInstalled: fact('agent') !== '',
    agent,
    machineMark: `${fact('machine')} ${hostname}`,
  };
}

/** os-release(5). */
export function releaseIn(text: string): Partial<Record<string, string>> {
  return Object.fromEntries(
    [...text.matchAll(/^(\w+)="?(.*?)"?$/gm)].map(([, name = '', value = '']) => [name, value]),
  );
}

function kibibytes(text = '0'): number {
  return Number(text) * 1024;
}

function disksIn(text: string): Disk[] {
  const answer = disksSchema.safeParse(text === '' ? undefined : JSON.parse(text));
  const devices = answer.data?.blockdevices ?? [];
  return devices
    .filter(({ type, size }) => type === 'disk' && size > 0)
    .map(({ name, size, model, serial, children, ...whole }) => ({
      name,
      bytes: size,
      model: model?.trim() || undefined,
      serial: serial?.trim() || undefined,
      contents: [whole, ...children].flatMap(({ fstype, label, mountpoint }) =>
        fstype || mountpoint ? [[fstype || 'mounted', label].filter(Boolean).join(' ')] : [],
      ),
    }));
}

/** Addresses and networks that the mesh would take away. */
function conflictsIn(addresses: string, routes: string, meshRange: string): string[] {
  const mesh = parseNetwork(meshRange);
  const found = [...`${addresses}\n${routes}`.matchAll(/(?: inet |^)(\d+\.\d+\.\d+\.\d+(?:\/\d+)?)/gm)];
  const used = found.map(([, text = '']) => text);
  return [...new Set(used)].filter((text) => {
    const [address = '', prefix = '32'] = text.split('/');
    return (
      mesh !== undefined && inNetwork(address, formatIPv4(mesh.first), Math.min(mesh.prefix, Number(prefix)))
    );
  });
}
