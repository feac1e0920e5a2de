import { openExclusive } from '../../../base/host/raw-file.ts';
import { fileStream, programs } from '../../../base/host.ts';
import type { Context } from '../../../interface/cli/context.ts';
import { digestsIn, storeOf, verifyStore } from '../../../node/slots/store.ts';
import { addStoredChunks, gatherChunks, provideChunks, verifySlot } from '../../../node/slots/write-slot.ts';

/** The steps of `Slots` that read a bundle. */
export async function upgradeWork(
  { paths }: Pick<Context, 'paths'>,
  { root }: { readonly root: string },
  [step, bundle = '', file = '']: readonly string[],
): Promise<void> {
  const store = storeOf(paths, bundle);
  const { map } = (await verifyStore(paths, store)).header;
  if (step === 'provide') {
    const wanted = Buffer.concat(await Array.fromAsync(fileStream.piecesOf(file)));
    return provideChunks(store, root, new Set(digestsIn(wanted)));
  }
  using device = openExclusive(file);
  if (step === 'gather') return await gatherChunks(store, root, { device, map });
  await addStoredChunks(store, device);
  // What is read back must come from the disk.
  if (file.startsWith('/dev/'))
    await programs.runOk(['blockdev', '--flushbufs', file], { timeoutMs: 600_000 });
  verifySlot({ device, map });
}
