import { ipVersion } from '../../../settings/ip-address.ts';
import { lanDomain } from '../../base/config/expose.ts';
import type { Settings } from '../../base/config/settings.ts';
import type { Card } from '../../base/records/card.ts';
import { authorityFrom } from '../../cluster/consensus/certificates/authority.ts';
import type { Authority } from '../../cluster/consensus/certificates/certificate.ts';
import type { Subject } from '../../cluster/consensus/certificates/leaf.ts';
import { type ClusterKey, rootOf } from '../../node/identity/key-uses.ts';
import { clusterSubkey } from '../../node/identity/keys.ts';

/** Kinds of the questions that workers ask core nodes. */
export const [SIGN, AUTHORITY] = ['lan-certificate', 'lan-authority'];

/** Signs what nodes present to the LAN, and nothing that they present to each other. */
export function lanAuthority(clusterKey: Uint8Array): Authority {
  return authorityFrom(clusterSubkey(clusterKey, 'lanCa'));
}

/** Of one of the held keys; undefined on a worker. */
export function lanAuthorityOf(held: ClusterKey, key: Buffer): Authority | undefined {
  const root = rootOf(held, key);
  return root && lanAuthority(root);
}

/** IPv6 only where there is no IPv4: its addresses come and go, and each change restarts HAProxy. Pure. */
export function lanAddressesOf({ addresses }: Pick<Card, 'addresses'>): readonly string[] {
  const four = addresses.filter((address) => ipVersion(address) === 4);
  return (four.length > 0 ? four : addresses).toSorted();
}

/** The names and addresses at which a node answers on the LAN. Pure. */
export function subjectOf(settings: Settings, card: Pick<Card, 'name' | 'addresses'>): Subject {
  const domain = lanDomain(settings);
  const addresses = [...new Set([...lanAddressesOf(card), settings.expose.address ?? []].flat())];
  return { commonName: domain, dnsNames: [domain, `${card.name}.${domain}`], addresses };
}
