/** How a bundle gets onto the first node: from a folder there, or step by step over SSH. */
import * as z from 'zod';
import { AgentError } from '../../../base/errors.ts';
import { fileStream, files, programs } from '../../../base/host.ts';
import type { Done } from '../../../cluster/engine/done.ts';
import { type Context, call, type Options, printResult } from '../../../interface/cli/context.ts';
import { takeSnapshot } from '../../../interface/operations/recovery.ts';
import { type Signed, verifyRelease } from '../../../node/release/trust.ts';
import { damaged, digest, nameOf, recordsIn } from '../../../node/slots/bundle.ts';
import { digestOfIndex } from '../../../node/slots/index-file.ts';
import { runningImage } from '../../../node/slots/running-image.ts';
import {
  putIndex,
  putRecord,
  type Store,
  signedSchema,
  stillMissing,
  storeOf,
  verifyStore,
} from '../../../node/slots/store.ts';
import { gatherChunks } from '../../../node/slots/write-slot.ts';
import { checkUpgrade, startUpgrade } from '../operations.ts';
import { type Pace, paceSchema } from '../pace.ts';

type Node = Pick<Context, 'paths'>;

const requestSchema = z.object({
  bundle: digest,
  pace: paceSchema,
  file: z.string().default(''),
  signed: signedSchema.default({ sums: '' }),
});

/** A later builder calls this, so steps and fields stay. */
export async function upgradeReceive(
  context: Context,
  _: Options,
  [step = '', text = '']: readonly string[],
): Promise<void> {
  const { bundle, pace, file, signed } = requestSchema.parse(JSON.parse(text));
  const store = storeOf(context.paths, bundle);
  const steps: Readonly<Record<string, () => Promise<unknown>>> = {
    async check() {
      await takeIndex(context, file, signed);
      return call(context, checkUpgrade, { bundle, skip: pace.skip });
    },
    missing: () => findMissing(context, store),
    chunks: () => takeChunks(store, file),
    start: () => startWith(context, store, pace),
  };
  const take = steps[step];
  if (take === undefined)
    throw new AgentError({ code: 'upgrade.format', exit: 'usage', message: `unknown step ${step}` });
  printResult(context, { json: true }, { result: await take() }, String);
}

/** @throws AgentError `release.*`, `upgrade.refused`, `disk.full` */
export async function takeIndex({ paths }: Node, file: string, signed: Signed): Promise<Store> {
  const { withoutSlots } = await runningImage(paths);
  if (withoutSlots !== undefined)
    throw new AgentError({
      code: 'upgrade.refused',
      exit: 'notDone',
      message: `this node takes no bundle: ${withoutSlots}`,
    });
  const store = storeOf(paths, await digestOfIndex(file));
  await verifyRelease(paths, 'image', signed, store.bundle);
  await putIndex(store, signed, fileStream.piecesOf(file));
  return store;
}

export async function findMissing({ paths }: Node, store: Store): Promise<string[]> {
  await verifyStore(paths, store);
  await gatherChunks(store, '/');
  return Array.fromAsync(stillMissing(store));
}

/** Store the missing ones among the records of a file. @throws AgentError `upgrade.damaged`, `disk.full` */
export async function takeChunks(store: Store, file: string): Promise<void> {
  const wanted = new Set(await Array.fromAsync(stillMissing(store)));
  for await (const record of recordsIn(fileStream.piecesOf(file)))
    if (wanted.has(nameOf(record)) && !(await putRecord(store, record)))
      throw damaged('a chunk does not match its digest');
}

export async function startWith(context: Node, store: Store, pace: Pace): Promise<Done> {
  for await (const _ of stillMissing(store)) throw damaged('it lacks chunks that its index lists');
  // From here on the operator may be gone, and this is the only copy.
  await files.touch(store.complete);
  await programs.runOk(['sync', '-f', store.folder], { timeoutMs: 600_000 });
  await call(context, takeSnapshot, {});
  return call(context, startUpgrade, { bundle: store.bundle, ...pace });
}
