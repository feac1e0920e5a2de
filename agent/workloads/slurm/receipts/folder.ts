/** The receipts on this node. Users own the files: the agent opens none, follows no link, and enters no folder of theirs. */
import { memoryFolder } from '../../../base/host.ts';
import type { Claim } from './messages.ts';
import { jobOfReceipt } from './receipt.ts';

export interface Receipt extends Claim {
  /** Of the file. */
  readonly name: string;
  readonly group: number;
}

/** @returns receipts in the order of their numbers, and the names of all else but folders */
export async function listFolder(folder: string) {
  const receipts: Receipt[] = [];
  const others: string[] = [];
  for (const { name, kind, uid, gid } of await memoryFolder.list(folder)) {
    const job = kind === 'file' ? jobOfReceipt(name) : undefined;
    if (job !== undefined) receipts.push({ job, user: uid, group: gid, name });
    else if (kind !== 'folder') others.push(name);
  }
  return { receipts: receipts.sort((a, b) => Number(a.job) - Number(b.job)), others };
}
