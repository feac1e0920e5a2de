import { authorityFrom } from '../../consensus/certificates/authority.ts';
import type { Authority } from '../../consensus/certificates/certificate.ts';
import { clusterSubkey } from '../../identity/keys.ts';

/** Signs what nodes present to the LAN, and nothing that they present to each other. */
export function lanAuthority(clusterKey: Uint8Array): Authority {
  return authorityFrom(clusterSubkey(clusterKey, 'lanCa'));
}
