/** Which clocks chrony follows, and whom it serves; see chrony.conf(5). Pure. */
import { isHost } from '../../base/config/settings.ts';

/** This node's place among the clocks of its cluster. */
export interface MeshTime {
  readonly address: string;
  readonly range: string;
  /** Mesh addresses; a voter includes itself. */
  readonly voters: readonly string[];
  /** Its clock is the cluster's; see `Resources.clockAgrees`. */
  readonly agrees: boolean;
}

interface Sources {
  /** The setting `time.servers`. */
  readonly named: readonly string[];
  /** See {@link serversOfNetwork}. */
  readonly offered: readonly string[];
  /** See {@link poolOf}. */
  readonly pool: string;
  readonly mesh: MeshTime | undefined;
  /** The output of `chronyd --version`. */
  readonly version: string;
}

/** Above 10, at which routers serve their own clock: chrony ignores sources of this stratum or more while it has others. */
const ORPHAN_STRATUM = 13;
const MOST_OFFERED = 8;

/**
 * Servers outside the cluster are trusted: voters that follow each other would otherwise outvote a single one.
 *
 * In orphan mode the voter with the lowest address sets the time of all. Only a voter whose clock agrees takes part, so
 * a machine that joins or returns with a wrong date follows the cluster, whatever its address.
 */
export function renderSources({ named, offered, pool, mesh, version }: Sources): string {
  const lines = [
    '# Written by node-agent.',
    ...[...new Set(named.length > 0 ? named : offered)].map((host) => `server ${host} iburst trust prefer`),
    ...(named.length > 0 ? [] : [`pool ${pool} iburst trust`]),
    ...(mesh === undefined ? [] : meshLines(mesh, version)),
  ];
  return `${lines.join('\n')}\n`;
}

function meshLines({ address, range, voters, agrees }: MeshTime, version: string): string[] {
  const others = voters.filter((voter) => voter !== address).toSorted();
  const asked = others.map((voter) => `server ${voter} iburst minpoll 4 maxpoll 6`);
  if (!voters.includes(address)) return asked;
  const orphan = agrees ? [orphanLine(version)] : [];
  return [...asked, `bindaddress ${address}`, `allow ${range}`, ...orphan];
}

/** @param state systemd-networkd's summary of all links, with the servers from DHCP and from `NTP=` */
export function serversOfNetwork(state: string): string[] {
  const words = /^NTP=(.*)$/m.exec(state)?.[1]?.split(/\s+/) ?? [];
  return words.filter(isHost).slice(0, MOST_OFFERED).toSorted();
}

/** The public servers that the distribution provides for its systems. @param release os-release(5) */
export function poolOf(release: string): string {
  return /^ID="?ubuntu"?$/m.test(release) ? 'ntp.ubuntu.com' : '2.debian.pool.ntp.org';
}

/** From 4.7 on an orphan waits five minutes before it serves. Earlier releases refuse the option against that. */
function orphanLine(version: string): string {
  const [, major = 0, minor = 0] = /version (\d+)\.(\d+)/.exec(version)?.map(Number) ?? [];
  const waits = major > 4 || (major === 4 && minor >= 7);
  return `local stratum ${ORPHAN_STRATUM} orphan${waits ? ' waitunsynced 0' : ''}`;
}
