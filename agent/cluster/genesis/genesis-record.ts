import { base58 } from '@scure/base';
import type { Genesis } from '../../base/records/card.ts';
import { genesisSchema, MOST_ANCESTORS } from '../../base/records/card.ts';
import { sign, verify } from '../../node/identity/ed25519.ts';
import type { Identity } from '../../node/identity/identity.ts';

const DOMAIN = 'clusteros/genesis/v1';

/** The genesis of a new cluster, signed by the node that founds it. */
export function signGenesis(
  founder: Pick<Identity, 'id' | 'seed'>,
  fields: { uuid: string; expect?: number | undefined; ancestors?: readonly string[] | undefined },
): Genesis {
  const ancestors = fields.ancestors?.slice(0, MOST_ANCESTORS);
  const unsigned = { ...fields, ancestors, founder: founder.id };
  return {
    uuid: fields.uuid,
    founder: founder.id,
    ...(fields.expect === undefined ? {} : { expect: fields.expect }),
    ...(ancestors === undefined ? {} : { ancestors }),
    signature: sign(founder.seed, messageOf(unsigned)).toString('base64'),
  };
}

/** Whether the founder signed this. False for anything that is not a genesis; never throws on hostile input. */
export function isSignedGenesis(value: unknown): value is Genesis {
  const read = genesisSchema.safeParse(value);
  if (!read.success) return false;
  try {
    const key = base58.decode(read.data.founder);
    return verify(key, messageOf(read.data), Buffer.from(read.data.signature, 'base64'));
  } catch {
    // Not base58 after all: nobody's signature.
    return false;
  }
}

/**
 * A UUID for a genesis of this round: the last eight digits are the round, 0 for one without agreement. A later
 * round may replace an unconfirmed genesis, see genesis.ts. The first eight, by which people know a cluster, are
 * random.
 *
 * @param random from crypto.randomUUID
 */
export function uuidOf(round: number, random: string): string {
  return `${random.slice(0, 28)}${round.toString(16).padStart(8, '0')}`;
}

export function roundOf({ uuid }: Pick<Genesis, 'uuid'>): number {
  return Number.parseInt(uuid.slice(28), 16);
}

/** How many nodes must carry a genesis to confirm it. Any two majorities of the same number overlap. Pure. */
export function neededFor({ expect }: Pick<Genesis, 'expect'>): number {
  return expect === undefined ? 2 : majorityOf(expect);
}

/** @param carriers ids of the nodes that carry it, ourselves among them if we do */
export function isConfirmed(genesis: Pick<Genesis, 'expect'>, carriers: readonly string[]): boolean {
  return carriers.length >= neededFor(genesis);
}

/** Ids of the others whose newest card carries this genesis. Pure. */
export function carriersOf(
  { uuid }: Pick<Genesis, 'uuid'>,
  { geneses }: { readonly geneses: readonly { genesis: Genesis; carriers: readonly string[] }[] },
): readonly string[] {
  return geneses.find(({ genesis }) => genesis.uuid === uuid)?.carriers ?? [];
}

export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

function messageOf(fields: Omit<Genesis, 'signature'>): Buffer {
  const { uuid, founder, expect, ancestors } = fields;
  return Buffer.from(JSON.stringify([DOMAIN, uuid, founder, expect ?? null, ancestors ?? []]));
}
