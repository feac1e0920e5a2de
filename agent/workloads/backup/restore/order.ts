/** A restore that this node has agreed to. Once it is on the disk, a power cut only delays it. */
import * as z from 'zod';
import { files } from '../../../base/host.ts';
import { readRecord } from '../../../base/own-record.ts';
import type { Paths } from '../../../base/paths.ts';
import { genesisSchema } from '../../../base/records/card.ts';
import { nodeId } from '../../../base/records/records.ts';
import { keysSchema } from '../manifest.ts';
import { inBackupFolder } from '../work-folder.ts';

export const ORDER = 'restore.json';
/** On the founder: the data that moves into the state folder. */
export const INCOMING = 'incoming';

export const orderSchema = z.object({
  version: z.literal(1),
  /** The founder tells the other nodes; then each sets its data aside, and takes the new one. */
  step: z.enum(['announce', 'clear', 'fill']),
  genesis: genesisSchema,
  keys: keysSchema,
  /** The replaced cluster was used, so its data stays on the disk. */
  keepsOld: z.boolean(),
  /** Who has not confirmed yet. */
  untold: z.array(nodeId),
});
export type Order = z.infer<typeof orderSchema>;

export function loadOrder(paths: Pick<Paths, 'state'>): Promise<Order | undefined> {
  return readRecord(inBackupFolder(paths, ORDER), 2 ** 20, orderSchema);
}

export async function saveOrder(paths: Pick<Paths, 'state'>, order: Order): Promise<void> {
  await files.needFolder(inBackupFolder(paths), 0o700);
  await files.writeDurable(inBackupFolder(paths, ORDER), JSON.stringify(order), 0o600);
}

/** Where the data of the replaced cluster goes. */
export function replacedFolder(paths: Pick<Paths, 'state'>, { genesis }: Pick<Order, 'genesis'>): string {
  return inBackupFolder(paths, `replaced-${genesis.uuid.slice(0, 8)}`);
}
