/** What apply-network-config of the image (image-layers/network/) has left for the agent. */
import * as path from 'node:path';
import { files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import { OFFER_LIMIT, type Offer } from './judge.ts';

/** Why the configuration was refused, and the names of the cards that it configures. */
export function netplanFiles({ run }: Paths): readonly [refused: string, cards: string] {
  return [path.join(run, 'network-refused'), path.join(run, 'network-cards')];
}

export async function netplanOffers(paths: Paths): Promise<Offer[]> {
  const [refused = [], cards = []] = await Promise.all(netplanFiles(paths).map(linesOf));
  const offer = { source: 'seed', item: 'netplan', place: 'netplan' } as const;
  if (refused.length > 0) return [{ ...offer, content: { refusal: refused.join('; ') } }];
  // No condition: one seed may name the cards of several kinds of machine.
  const absent = cards.filter((name) => files.markOf(path.join('/sys/class/net', name)) === undefined);
  if (absent.length === 0) return [];
  const ignored = `this machine has no interface ${absent.join(', ')}; see: networkctl list`;
  return [{ ...offer, content: { ignored } }];
}

async function linesOf(file: string): Promise<string[]> {
  const text = (await files.readLimited(file, OFFER_LIMIT))?.bytes.toString('utf8') ?? '';
  return text
    .replace(/[^\n\x20-\x7e]/g, '?')
    .split('\n')
    .filter(Boolean);
}
