/** A node's staging, on this machine: an emulated one needs minutes to hash a root. */
import { hash } from 'node:crypto';
import { mkdtempSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { fileStream } from '../../agent/base/host.ts';
import { indexOf } from '../../agent/node/slots/bundle.ts';
import { readHeader } from '../../agent/node/slots/index-file.ts';
import { putIndex, stillMissing, storeOf } from '../../agent/node/slots/store.ts';
import { takeChunks } from '../../agent/workloads/upgrade/cli/receive.ts';
import { run } from '../../build/host.ts';
import { parcelsOf } from '../../build/rollout/upgrade/bundle.ts';
import { LIMIT_MS } from './project.ts';

export interface Staged {
  /** A file. */
  readonly slot: string;
  /** Of the index and the chunks that would travel. */
  readonly bytes: number;
  /** Of each step. */
  readonly outputs: readonly string[];
}

/** @param agent the command @param root a folder in the place of the running root; the work lies beside it */
export async function stageOnHost(agent: readonly string[], bundle: string, root: string): Promise<Staged> {
  const state = mkdtempSync(`${root}-node-`);
  const index = readFileSync(indexOf(bundle));
  const store = storeOf({ state }, hash('sha256', index));
  await putIndex(store, { sums: `${store.bundle}  index\n` }, fileStream.piecesOf(indexOf(bundle)));
  const slot = path.join(state, 'slot');
  writeFileSync(slot, '');
  truncateSync(slot, (await readHeader(store.index)).map.size);
  const work = async (step: string): Promise<string> => {
    const argv = [...agent, 'upgrade', 'work', step, store.bundle, slot, '--root', root];
    return (await run(argv, { env: { CLUSTEROS_STATE_DIR: state }, timeoutMs: LIMIT_MS })).stdout;
  };
  const gathered = await work('gather');
  let bytes = index.length;
  for await (const parcel of parcelsOf(bundle, new Set(await Array.fromAsync(stillMissing(store)))))
    bytes += parcel.length;
  await takeChunks(store, bundle);
  return { slot, bytes, outputs: [gathered, await work('finish')] };
}
