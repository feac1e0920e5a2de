/** Volumes labelled CIDATA that are not the seed, such as a hypervisor's cloud-init drive. */
import * as path from 'node:path';
import { files } from '../../base/host.ts';
import type { Paths } from '../../base/paths.ts';
import { OFFER_LIMIT, type Offer } from './judge.ts';

/** One sentence, which mount-seed of the image writes. */
export function otherVolumesFile({ run }: Paths): string {
  return path.join(run, 'seeds-ignored');
}

export async function otherVolumeOffers(paths: Paths): Promise<Offer[]> {
  const found = await files.readLimited(otherVolumesFile(paths), OFFER_LIMIT);
  if (found === undefined) return [];
  const ignored = found.bytes.toString('utf8').trim();
  return [{ source: 'seed', item: 'another seed', place: paths.seed, content: { ignored } }];
}
