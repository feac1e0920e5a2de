import * as z from 'zod';
import { AgentError } from '../../base/errors.ts';
import { programs } from '../../base/host.ts';

/** A network interface as `ip -json` shows it. */
export interface Interface {
  /** `wireguard`, `tun`, `dummy`, ...; undefined for a physical one. */
  readonly kind: string | undefined;
  readonly up: boolean;
  readonly mtu: number;
  /** IPv4 as `IP/prefix`. */
  readonly addresses: readonly string[];
  /** Those of them that the kernel removes after a time; absent without any. */
  readonly expiring?: readonly string[];
}

interface WantedInterface {
  /** `IP/prefix`; the prefix is the whole range's, so that the kernel adds the route. */
  readonly address: string;
  /** Service addresses that we hold now, as `IP/32`. */
  readonly held: readonly string[];
  readonly mtu: number;
}

const shown = z
  .array(
    z.object({
      flags: z.array(z.string()).default([]),
      mtu: z.number().default(0),
      linkinfo: z.object({ info_kind: z.string().optional() }).optional(),
      addr_info: z
        .array(
          z.object({
            family: z.string(),
            local: z.string().optional(),
            prefixlen: z.number(),
            dynamic: z.boolean().optional(),
          }),
        )
        .default([]),
    }),
  )
  .max(1);

/** How the interface is, or undefined when there is none. */
export async function look(name: string, signal?: AbortSignal): Promise<Interface | undefined> {
  const { code, stdout, stderr } = await ip(['-json', '-details', 'address', 'show', 'dev', name], {
    signal,
  });
  if (code !== 0) {
    if (/does not exist|Cannot find device/.test(stderr)) return undefined;
    throw interfaceError(`cannot inspect the interface ${name}`, stderr);
  }
  return parseInterface(stdout);
}

/** Read the JSON of `ip -json -details address show dev NAME`. Pure. */
export function parseInterface(text: string): Interface | undefined {
  // Some versions of ip print empty objects for interfaces that they omit.
  const value: unknown = JSON.parse(text || '[]');
  const filled = Array.isArray(value)
    ? value.filter((entry: unknown) => Object.keys(entry as object).length > 0)
    : value;
  const [entry] = shown.parse(filled);
  if (entry === undefined) return undefined;
  const own = entry.addr_info.filter(({ family, local }) => family === 'inet' && local !== undefined);
  const addresses = own.map(({ local, prefixlen }) => `${local}/${prefixlen}`);
  const expiring = addresses.filter((_, index) => own[index]?.dynamic);
  return {
    kind: entry.linkinfo?.info_kind,
    up: entry.flags.includes('UP'),
    mtu: entry.mtu,
    addresses,
    ...(expiring.length === 0 ? {} : { expiring }),
  };
}

/**
 * The commands for `ip -batch`; empty when the interface is correct, except for held addresses, which {@link
 * import('./service-address.ts').hold} assigns and extends. Pure.
 *
 * Addresses go before others come: the kernel takes a new one of the same network for secondary, and removes it
 * together with the first.
 */
export function planInterface(name: string, now: Interface, wanted: WantedInterface): string[] {
  const all = [wanted.address, ...wanted.held];
  const lines = [
    ...now.addresses
      .filter((address) => !all.includes(address))
      .map((address) => `address del ${address} dev ${name}`),
    ...[wanted.address]
      .filter((address) => !now.addresses.includes(address))
      .map((address) => `address add ${address} dev ${name}`),
  ];
  if (now.mtu !== wanted.mtu) lines.push(`link set dev ${name} mtu ${wanted.mtu}`);
  if (!now.up) lines.push(`link set dev ${name} up`);
  return lines;
}

/** @throws AgentError `mesh.permission`, `mesh.interface` */
export async function apply(lines: readonly string[]): Promise<void> {
  if (lines.length === 0) return;
  // -force: the lines after one that failed are done too.
  const { code, stderr } = await ip(['-force', '-batch', '-'], { input: `${lines.join('\n')}\n` });
  const failures = failuresIn(stderr);
  if (code !== 0 && (failures !== '' || stderr === '')) {
    throw interfaceError('cannot set up the mesh interface', failures || `exit code ${code}`);
  }
}

/**
 * The failures that `ip -batch` reports. A missing address is no failure to remove it: the kernel removes expired
 * ones. Pure.
 */
export function failuresIn(stderr: string): string {
  const gone = /^(Error: ipv4: Address not found\.|RTNETLINK answers: Cannot assign requested address)$/;
  const lines = stderr.split('\n').filter((line) => line.trim() !== '' && !/^Command failed /.test(line));
  return lines.filter((line) => !gone.test(line)).join('\n');
}

/** Run `ip`. @throws AgentError `mesh.missing` */
export async function ip(
  words: readonly string[],
  options: { input?: string; signal?: AbortSignal | undefined } = {},
): Promise<programs.Ended> {
  try {
    return await programs.run(['ip', ...words], { timeoutMs: 10_000, ...options });
  } catch (error) {
    throw programs.isMissing(error) ? missing('ip', 'iproute2', error) : error;
  }
}

export function missing(program: string, debianPackage: string, cause?: unknown): AgentError {
  return new AgentError({
    code: 'mesh.missing',
    exit: 'internal',
    message: `${program} is not installed, and the mesh needs it`,
    fix: `run apt-get install ${debianPackage}`,
    cause,
  });
}

export function interfaceError(message: string, evidence: string): AgentError {
  if (/Operation not permitted|Permission denied/i.test(evidence)) {
    return new AgentError({
      code: 'mesh.permission',
      exit: 'internal',
      message: 'permission denied: the agent cannot set up network interfaces',
      evidence: evidence.trim(),
      fix: 'run it as root, or with CAP_NET_ADMIN (docker run --cap-add NET_ADMIN)',
    });
  }
  return new AgentError({ code: 'mesh.interface', exit: 'internal', message, evidence: evidence.trim() });
}
