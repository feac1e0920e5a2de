/** The receipts on this node. Users own the files: no link is followed, and no folder of theirs is entered. */
import * as path from 'node:path';
import { expected } from '../../../base/errors.ts';
import { files } from '../../../base/host.ts';
import type { Submission } from '../submission.ts';
import type { Claim } from './messages.ts';
import { jobOfReceipt, RECEIPT_BYTES, submissionInReceipt } from './receipt.ts';

interface Receipt extends Claim {
  /** Of the file. */
  readonly name: string;
}

/** @returns receipts in the order of their numbers, and the names of all else but folders */
export async function listFolder(folder: string) {
  const receipts: Receipt[] = [];
  const others: string[] = [];
  for (const { name, kind, uid } of (await files.list(folder)) ?? []) {
    const job = kind === 'file' ? jobOfReceipt(name) : undefined;
    if (job !== undefined) receipts.push({ job, user: uid, name });
    else if (kind !== 'folder') others.push(name);
  }
  return { receipts: receipts.sort((a, b) => Number(a.job) - Number(b.job)), others };
}

/** @returns undefined when it is gone or damaged */
export async function readReceipt(folder: string, { name, user }: Receipt): Promise<Submission | undefined> {
  const found = await files
    .readLimited(path.join(folder, name), RECEIPT_BYTES)
    .catch((error) => expected(error, 'file.'));
  // By the open file: the name may be another user's since it was listed.
  if (found?.uid !== user) return undefined;
  return submissionInReceipt(found.bytes, { user, group: found.gid });
}

/** A user may have put a folder in the place of a file, which stays. */
export async function removeFiles(folder: string, names: readonly string[]): Promise<void> {
  await Promise.allSettled(names.map((name) => files.remove(path.join(folder, name))));
}
