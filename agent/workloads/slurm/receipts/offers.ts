import { files, memoryFolder } from '../../../base/host.ts';
import type { Controller } from '../../../cluster/engine/controller.ts';
import type { Ask } from '../../../runtime/contract/service.ts';
import { holderOf } from '../node.ts';
import { listFolder } from './folder.ts';
import { claims, MOST_CLAIMS, OFFER } from './messages.ts';
import { RECEIPTS } from './receipt.ts';

const [IDLE_MS, BUSY_MS] = [15_000, 5_000];
/** What a working holder has not released after so many offers is of another cluster, or made up. */
const MOST_OFFERS = 240;
/** sbatch renames its draft within seconds. */
const DRAFT_LOOKS = 12;

/** Offers the receipts of this node to the holder, and removes those that its committed state has made needless. */
export function createOffers(ask: Ask, folder = RECEIPTS): Controller {
  /** Of the folder when it was empty last; undefined where there is none. */
  let emptyMark: string | undefined;
  /** How often each file has stayed. */
  let stays = new Map<string, number>();

  return {
    name: 'receipts',
    inputs: [],
    outputs: [],
    async reconcile(view) {
      const mark = files.markOf(folder);
      if (mark === emptyMark) return { againMs: IDLE_MS };
      const { receipts, others } = await listFolder(folder);
      if (receipts.length + others.length === 0) emptyMark = mark;
      const before = stays;
      stays = new Map(
        [...receipts.map(({ name }) => name), ...others].map((it) => [it, before.get(it) ?? 0]),
      );
      const isOver = (name: string, most: number) => {
        stays.set(name, (stays.get(name) ?? 0) + 1);
        return (before.get(name) ?? 0) >= most;
      };
      const needless = others.filter((name) => isOver(name, DRAFT_LOOKS));
      const holder = holderOf({ view })?.id;
      for (let at = 0; holder !== undefined && at < receipts.length; at += MOST_CLAIMS) {
        const some = receipts.slice(at, at + MOST_CLAIMS);
        const offered = some.map(({ job, user }) => ({ job, user }));
        const released = claims.safeParse((await ask(OFFER, [holder], offered))[0]).data;
        if (released === undefined) break;
        const keys = new Set(released.map(({ job, user }) => `${job} ${user}`));
        for (const { job, user, name } of some)
          if (keys.has(`${job} ${user}`) || isOver(name, MOST_OFFERS)) needless.push(name);
      }
      await memoryFolder.remove(folder, needless);
      return { againMs: BUSY_MS };
    },
  };
}
