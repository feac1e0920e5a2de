import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  randomBytes,
  X509Certificate,
} from 'node:crypto';
import { pointOf } from './authority.ts';
import { type Authority, certificate, name } from './certificate.ts';

export interface LeafWish {
  readonly nodeId: string;
  /** Where etcd is reached; peers compare it with the address that a connection comes from. */
  readonly meshAddress: string;
}

/** A certificate and its key, PEM. */
interface Leaf {
  readonly certificate: string;
  readonly key: string;
}

/** What a leaf says of its owner. */
export interface Subject {
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly addresses: readonly string[];
}

/**
 * A new key and a certificate for etcd's server, its peers and its clients alike: etcd's gateway presents the
 * server's certificate as a client.
 */
export function mintLeaf(authority: Authority, wish: LeafWish): Leaf {
  return mint(authority, subjectOf(wish));
}

/** A new key and its certificate. @param valid always when absent */
export function mint(authority: Authority, subject: Subject, valid?: { from: Date; to: Date }): Leaf {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const serial = randomBytes(16);
  // Positive, and never shorter for a zero in front.
  serial[0] = ((serial[0] ?? 0) & 0x3f) | 0x40;
  const { commonName, ...names } = subject;
  return {
    certificate: certificate({
      ...{ serial, issuer: authority, valid, ...names },
      subject: name(commonName),
      publicPoint: pointOf(publicKey),
      kind: 'node',
    }),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }) as string,
  };
}

/**
 * Do this certificate and key serve the wish, under this authority? False for whatever cannot be read. Pure.
 */
export function serves(found: Leaf, authority: Authority, wish: LeafWish): boolean {
  return isFor(found, authority, subjectOf(wish));
}

/** The same for any subject; says nothing of its dates. Pure. */
export function isFor(found: Leaf, authority: Authority, subject: Subject): boolean {
  try {
    const leaf = new X509Certificate(found.certificate);
    return (
      leaf.subject === `CN=${subject.commonName}` &&
      hasNames(leaf, subject) &&
      isBy(leaf, authority) &&
      leaf.checkPrivateKey(createPrivateKey(found.key))
    );
  } catch {
    return false;
  }
}

/** Has the authority signed it, with its own name? Pure. */
export function isBy(found: X509Certificate, authority: Authority): boolean {
  return found.issuer === `CN=${authority.subject}` && found.verify(createPublicKey(authority.privateKey));
}

/** These and no others. */
function hasNames(leaf: X509Certificate, { dnsNames, addresses }: Subject): boolean {
  const names = leaf.subjectAltName?.split(', ') ?? [];
  return (
    names.length === dnsNames.length + addresses.length &&
    dnsNames.every((dns) => names.includes(`DNS:${dns}`)) &&
    addresses.every((address) => leaf.checkIP(address) !== undefined)
  );
}

function subjectOf({ nodeId, meshAddress }: LeafWish): Subject {
  return {
    commonName: nodeId,
    dnsNames: [dnsNameOf(nodeId), 'localhost'],
    addresses: [...new Set([meshAddress, '127.0.0.1'])],
  };
}

/** A host name for an id: base58 has upper and lower case, DNS has not. */
function dnsNameOf(nodeId: string): string {
  return `node-${createHash('sha256').update(nodeId).digest('hex').slice(0, 32)}.clusteros.internal`;
}
