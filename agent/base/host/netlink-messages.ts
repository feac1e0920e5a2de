/** What the kernel says of interfaces and their addresses; see rtnetlink(7). */
export type InterfaceNews =
  /** `mtu` is absent for one that is down or gone. */
  | { readonly kind: 'link'; readonly name: string; readonly mtu: number | undefined }
  /** One has come or gone. The kernel names the interface for IPv4 only. */
  | { readonly kind: 'address'; readonly name: string; readonly prefix: number };

const [NEW_LINK, DEL_LINK, NEW_ADDRESS, DEL_ADDRESS] = [16, 17, 20, 21];
/** Bytes of nlmsghdr, ifinfomsg and ifaddrmsg. */
const [HEADER, LINK, ADDRESS] = [16, 16, 8];
/** Attributes: IFA_ADDRESS; IFLA_IFNAME and IFA_LABEL; IFLA_MTU. */
const [IP, NAME, MTU] = [1, 3, 4];
const IFF_UP = 1;

/** @returns reads a datagram. An address whose lifetime is renewed, as a role's with each beat, is no news. */
export function createInterfaceReader(): (datagram: Buffer) => InterfaceNews[] {
  const flags = new Map<string, number>();
  const newsOf = (type: number, body: Buffer): InterfaceNews[] => {
    const isLink = type === NEW_LINK || type === DEL_LINK;
    const fixed = isLink ? LINK : ADDRESS;
    if (!(isLink || type === NEW_ADDRESS || type === DEL_ADDRESS) || body.length < fixed) return [];
    const attributes = attributesIn(body.subarray(fixed));
    const name = attributes.get(NAME)?.toString('latin1').replace(/\0.*/s, '') ?? '';
    if (isLink) {
      const isUp = type === NEW_LINK && (body.readUInt32LE(8) & IFF_UP) !== 0;
      return [{ kind: 'link', name, mtu: isUp ? attributes.get(MTU)?.readUInt32LE() : undefined }];
    }
    const [prefix, state] = [body.readUInt8(1), body.readUInt8(2)];
    const key = `${body.readUInt32LE(4)} ${attributes.get(IP)?.toString('hex')}/${prefix}`;
    if (type === DEL_ADDRESS) flags.delete(key);
    else if (flags.get(key) === state) return [];
    else flags.set(key, state);
    return [{ kind: 'address', name, prefix }];
  };
  return (datagram) => {
    const news: InterfaceNews[] = [];
    for (let at = 0; at + HEADER <= datagram.length; ) {
      const length = Math.max(HEADER, datagram.readUInt32LE(at));
      news.push(...newsOf(datagram.readUInt16LE(at + 4), datagram.subarray(at + HEADER, at + length)));
      at += aligned(length);
    }
    return news;
  };
}

function attributesIn(bytes: Buffer): ReadonlyMap<number, Buffer> {
  const found = new Map<number, Buffer>();
  for (let at = 0; at + 4 <= bytes.length; ) {
    const length = Math.max(4, bytes.readUInt16LE(at));
    if (at + length <= bytes.length)
      found.set(bytes.readUInt16LE(at + 2), bytes.subarray(at + 4, at + length));
    at += aligned(length);
  }
  return found;
}

function aligned(length: number): number {
  return Math.ceil(length / 4) * 4;
}
