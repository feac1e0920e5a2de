import { authorityFrom } from '../../cluster/consensus/certificates/authority.ts';
import type { Authority } from '../../cluster/consensus/certificates/certificate.ts';
import { clusterSubkey } from '../../node/identity/keys.ts';

/** Signs what nodes present to the LAN, and nothing that they present to each other. */
export function lanAuthority(clusterKey: Uint8Array): Authority {
  return authorityFrom(clusterSubkey(clusterKey, 'lanCa'));
}
