import type { Disk, LongFile } from '../../base/host/append-log.ts';
import {
  damaged,
  decodePack,
  findPacks,
  MOST_PACK_BYTES,
  type Pack,
  type PackHead,
  type PackPlace,
} from './pack.ts';
import type { Position } from './position.ts';

/** One file of packs that follow each other. The first ones hold a whole state, the others what changed since. */
export interface Chain {
  readonly name: string;
  readonly packs: readonly PackPlace[];
  /** Bytes of the file. */
  readonly size: number;
  /** Index of a pack that was whole once and is damaged now. */
  readonly damagedAt: number | undefined;
  /** -1 when it is not there. */
  indexOf(at: Position): number;
  /** @param heads of these packs. Lasts over a power cut when it settles */
  append(bytes: Buffer, heads: readonly PackPlace[]): Promise<void>;
  /** Forget all packs from this index on. */
  cut(index: number): Promise<void>;
  /** The bytes of some packs, `limit` at most, but at least one pack; and the index of the one after them. */
  slice(from: number, until: number, limit: number): Promise<{ bytes: Buffer; next: number }>;
  /** See `decodePack`. @throws AgentError `replica.damaged` */
  read(index: number, wanted?: ReadonlySet<string>): Promise<Pack>;
  close(): Promise<void>;
}

const WINDOW_BYTES = 4 * 2 ** 20;

/** Every byte is read and compared with its checksum: what is in the list of packs was whole when this settled. */
export async function openChain(disk: Disk, name: string): Promise<Chain> {
  const file = await disk.open(name);
  const packs = await scan(file);
  let damagedAt: number | undefined;
  const places = new Map(packs.map(({ head }, index) => [head.at, index]));
  const endOf = (index: number) => {
    const pack = packs[index - 1];
    return pack === undefined ? 0 : pack.offset + pack.length;
  };
  const cut = async (index: number) => {
    for (const { head } of packs.splice(index)) places.delete(head.at);
    if (damagedAt !== undefined && damagedAt >= index) damagedAt = undefined;
    if (file.size > endOf(index)) await file.cut(endOf(index));
  };
  await cut(packs.length);
  // Of a process that was killed: written, and perhaps not on the disk.
  if (packs.length > 0) await file.sync();
  return {
    name,
    packs,
    get damagedAt() {
      return damagedAt;
    },
    get size() {
      return file.size;
    },
    indexOf: (at) => places.get(at) ?? -1,
    async append(bytes, heads) {
      const start = file.size;
      try {
        await file.append(bytes);
        await file.sync();
      } catch (cause) {
        // Whether it lasts is not known: it must not be read as if it did.
        if (file.size > start) await file.cut(start);
        throw cause;
      }
      for (const { head, offset, length } of heads) {
        places.set(head.at, packs.length);
        packs.push({ head, offset: start + offset, length });
      }
    },
    cut,
    async slice(from, until, limit) {
      let next = from + 1;
      while (next < until && endOf(next + 1) - endOf(from) <= limit) next += 1;
      return { bytes: await file.read(endOf(from), endOf(next) - endOf(from)), next };
    },
    async read(index, wanted) {
      const place = packs[index];
      if (place === undefined) throw damaged(`there is no pack ${index} in ${name}`);
      const bytes = await file.read(place.offset, place.length);
      const [pack] = findPacks(bytes).packs;
      if (pack?.length === bytes.length) return decodePack(bytes, pack.head, wanted);
      damagedAt = Math.min(damagedAt ?? index, index);
      throw damaged(`the pack ${place.head.at} in ${name}`);
    },
    close: () => file.close(),
  };
}

/** Follows on the last pack of a chain, or begins one. Pure. */
export function follows(before: PackHead | undefined, next: PackHead): boolean {
  return next.after === (before?.at ?? '');
}

async function scan(file: LongFile): Promise<PackPlace[]> {
  const packs: PackPlace[] = [];
  let offset = 0;
  let window = WINDOW_BYTES;
  while (offset < file.size) {
    const found = findPacks(await file.read(offset, window));
    for (const pack of found.packs) {
      if (!follows(packs.at(-1)?.head, pack.head)) return packs;
      packs.push({ ...pack, offset: offset + pack.offset });
    }
    offset += found.end;
    const needs = found.needs ?? 0;
    if (found.end === 0 && (needs <= window || offset + needs > file.size)) return packs;
    window = Math.min(Math.max(WINDOW_BYTES, needs), MOST_PACK_BYTES);
  }
  return packs;
}
