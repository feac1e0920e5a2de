/** LANs and routes of which the cluster's own ranges hide a part. Pure. */
import { formatIPv4 } from '../../../settings/ipv4.ts';
import { type OwnRange, overlapped } from '../../../settings/ranges.ts';
import type { FoundCondition } from '../engine/controller.ts';
import type { Link } from '../engine/resources.ts';

/** The routes to the pods use these. */
const OF_K3S = /^(cni0|flannel.*)$/;

/**
 * The node works on: only hosts in the hidden part are out of its reach.
 *
 * @param table /proc/net/route
 * @param own the mesh's interface
 */
export function rangeOverlap(
  links: readonly Link[],
  table: string,
  own: string,
  ranges: readonly OwnRange[],
): FoundCondition[] {
  const lans = links.flatMap(({ name, addresses }) =>
    addresses.map(({ address, prefix }) => ({ what: 'network', name, network: `${address}/${prefix}` })),
  );
  const used = [...lans, ...routesIn(table)].filter(({ name }) => name !== own && !OF_K3S.test(name));
  for (const { what, name, network } of used) {
    const found = overlapped(network, ranges);
    if (found === undefined) continue;
    const summary = `the ${what} ${network} of ${name} overlaps ${found.name} ${found.range}`;
    const evidence = 'this node cannot reach LAN hosts in that range';
    return [{ code: 'mesh.range-overlap', state: 'misconfigured', summary, evidence, endedBy: found.fix }];
  }
  return [];
}

/** Its addresses are hexadecimal, the last byte first. Routes without an interface (*) reach nobody. */
function routesIn(table: string): { what: string; name: string; network: string }[] {
  const number = (hex: string) => Buffer.from(hex, 'hex').readUInt32LE();
  return [...table.matchAll(/^([^\s*]+)\t([0-9A-F]{8})(?:\t\S+){5}\t([0-9A-F]{8})\t/gm)].map(
    ([, name = '', to = '', mask = '']) => ({
      what: 'route',
      name,
      network: `${formatIPv4(number(to))}/${Math.clz32(~number(mask))}`,
    }),
  );
}
