/** One entry of an inventory: hosts, each perhaps as `user@host:port`. No mistake repeats the entry. Pure. */
import { ipVersion } from '../../settings/ip-address.ts';
import { hostList, listItems } from './host-ranges.ts';

export interface NamedHost {
  readonly host: string;
  readonly user?: string | undefined;
  readonly port?: number | undefined;
}

export interface HostEntry {
  /** Known without expanding a range. */
  readonly count: number;
  /** Or the mistake of the first that is no host. */
  readonly hosts: () => NamedHost[] | string;
}

export const ACCOUNT = '[A-Za-z0-9_][A-Za-z0-9_.-]{0,31}';
const NAME = /^[A-Za-z0-9_]([A-Za-z0-9_.-]{0,251}[A-Za-z0-9_])?$/;
const EXPECTED_HOST = 'expected a host name, an address, or a range of them such as node-[01-20]';

/** The entry, or what was expected instead. */
export function hostEntry(text: string): HostEntry | string {
  const items = [];
  for (const item of listItems(text)) {
    const [, user, rest = ''] = new RegExp(`^(?:(${ACCOUNT})@)?(.*)$`, 's').exec(item) ?? [];
    const [pattern, port] = withoutPort(rest);
    if (port !== undefined && !isPort(port)) return 'expected a port from 1 to 65535';
    const list = hostList(pattern);
    if (typeof list === 'string') return list;
    const mistake = hostMistake(list.first);
    if (mistake !== undefined) return mistake;
    items.push({ list, user, port });
  }
  if (items.length === 0) return EXPECTED_HOST;
  const all = items;
  const hosts = () => {
    const named = all.flatMap(({ list, ...way }) => list.hosts().map((host) => ({ host, ...way })));
    return named.map(({ host }) => hostMistake(host)).find(Boolean) ?? named;
  };
  return { count: all.reduce((sum, { list }) => sum + list.count, 0), hosts };
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

/** What was expected instead; undefined for a host name or an address. */
export function hostMistake(host: string): string | undefined {
  // IPv6 without a zone: in ssh_config(5) a percent sign starts a token.
  if (!NAME.test(host) && ipVersion(host) !== 6) return EXPECTED_HOST;
  const parts = /^\d+(\.\d+){3}$/.test(host) ? host.split('.') : [];
  if (parts.some((part) => Number(part) > 255)) return 'expected an address with numbers up to 255';
  // inet_aton(3): ssh would reach 10.0.0.8 for 10.0.0.010.
  const isOctal = parts.some((part) => part.startsWith('0') && Number(part) > 7);
  return isOctal ? 'expected an address without leading zeros: ssh reads them as octal' : undefined;
}

/** An IPv6 address has a port only when it is in brackets. */
function withoutPort(text: string): readonly [string, number | undefined] {
  const [, inner = '', behind] = /^\[(.*)\](?::(\d+))?$/.exec(text) ?? [];
  const isBracketed =
    ipVersion(inner.replace(/\[[^[\]]*\]/g, '1')) === 6 ||
    (behind !== undefined && /^[\w-]+\.[\w.-]+$/.test(inner));
  if (isBracketed) return [inner, behind === undefined ? undefined : Number(behind)];
  const [, host = text, port] = /^((?:[^:[\]]|\[[^[\]]*\])+):(\d+)$/.exec(text) ?? [];
  return [host, port === undefined ? undefined : Number(port)];
}
