/** Where a node with an unknown key claims to listen. Nothing of it is proven. */
export interface AddressHeard {
  /** An IP address. */
  readonly address: string;
  /** TCP port of the peer channel. */
  readonly port: number;
  /** Of the cluster key that it claims to have. */
  readonly fingerprint: string;
}

export interface AddressesHeard {
  note(hint: AddressHeard): void;
  list(): readonly AddressHeard[];
}

const MOST_HINTS = 16;
/** A cluster sends a beacon every five seconds. */
const AGE_MS = 120_000;

/**
 * The most recent addresses, for a node that waits for enrolment. A flood of forged beacons replaces random entries:
 * it cannot keep the true ones out permanently, and each costs only a failed call.
 *
 * @param random in [0, 1)
 */
export function createAddressesHeard(now: () => number, random: () => number): AddressesHeard {
  const table = new Map<string, AddressHeard & { readonly heardMs: number }>();
  const forgetOld = () => {
    for (const [key, { heardMs }] of table) if (now() - heardMs >= AGE_MS) table.delete(key);
  };
  return {
    note(hint) {
      forgetOld();
      const key = `${hint.address} ${hint.port}`;
      if (!table.has(key) && table.size >= MOST_HINTS) {
        const out = [...table.keys()][Math.floor(random() * table.size)];
        if (out !== undefined) table.delete(out);
      }
      table.set(key, { ...hint, heardMs: now() });
    },
    list() {
      forgetOld();
      return [...table.values()].map(({ heardMs: _, ...hint }) => hint);
    },
  };
}
