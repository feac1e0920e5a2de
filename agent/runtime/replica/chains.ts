import type { Disk } from '../../base/host/append-log.ts';
import { type Chain, openChain } from './chain.ts';
import { lastWhole } from './placement.ts';
import { comparePositions, NOTHING } from './position.ts';

/** The files of a store. */
interface Chains {
  /** The last one is written to. The one before stays until the last one has a whole state. */
  readonly all: readonly Chain[];
  /** An empty one, which is none of them yet. */
  openNext(): Promise<Chain>;
  drop(chain: Chain): Promise<void>;
  /** These are all from now on; the others are dropped. */
  keep(chains: readonly Chain[]): Promise<void>;
}

/** Open the file with the newest generation; an unfinished one of a killed process is removed. */
export async function openChains(disk: Disk): Promise<Chains> {
  const drop = async (chain: Chain): Promise<void> => {
    await chain.close();
    await disk.remove(chain.name);
  };
  let best: Chain | undefined;
  for (const name of (await disk.names()).filter((it) => /^\d{8}\.packs$/.test(it))) {
    const chain = await openChain(disk, name);
    const isNewer = comparePositions(lastWhole(chain), best === undefined ? NOTHING : lastWhole(best)) > 0;
    const other = isNewer ? best : chain;
    if (isNewer) best = chain;
    if (other !== undefined) await drop(other);
  }
  let all = best === undefined ? [] : [best];
  let number = Number.parseInt(best?.name ?? '0', 10);
  return {
    get all() {
      return all;
    },
    openNext() {
      number += 1;
      return openChain(disk, `${String(number).padStart(8, '0')}.packs`);
    },
    drop,
    async keep(next) {
      const gone = all.filter((chain) => !next.includes(chain));
      all = [...next];
      for (const chain of gone) await drop(chain);
    },
  };
}
