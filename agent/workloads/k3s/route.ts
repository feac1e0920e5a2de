import { parseNetwork } from '../../../settings/ipv4.ts';
import { links } from '../../base/host.ts';
import { ip } from '../../cluster/mesh/interface.ts';
import { RANGES } from './config.ts';

/**
 * Processes of the machine reach services by rules that change the destination of a packet, which needs a route to begin
 * with (k3s 1.34: without a default route there is none).
 */
export async function routeServices(meshInterface: string, signal: AbortSignal): Promise<void> {
  if (hasRoute(links.routes(), meshInterface)) return;
  await ip(['route', 'replace', RANGES.services, 'dev', meshInterface], { signal });
}

/** @param table /proc/net/route: addresses in hexadecimal, the last byte first on every machine that we serve. Pure. */
export function hasRoute(table: string, name: string): boolean {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(parseNetwork(RANGES.services)?.first ?? 0);
  return table.includes(`${name}\t${bytes.toString('hex').toUpperCase()}\t`);
}
