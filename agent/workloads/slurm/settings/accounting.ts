import * as path from 'node:path';
import { children, files } from '../../../base/host.ts';
import { serviceAddress } from '../../../cluster/mesh/address.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import {
  ACCOUNTING,
  ACCOUNTING_ADDRESS,
  ACCOUNTING_PROGRAM,
  accountingLines,
  CLUSTER_NUMBER,
} from '../accounting/config.ts';
import type { Additions } from './additions.ts';

/** What slurmctld has saved of the database: without it, it waits for slurmdbd before it does anything else. */
const SAVED = ['last_tres', 'assoc_mgr_state'];

/**
 * The lines that enable accounting in slurmctld. It gets them once slurmdbd is there, and keeps them while slurmdbd
 * is away: then it stores its records. Pure.
 *
 * @param taken what slurmctld has now
 */
export function accountingWish(
  { view }: Pick<RoleContext, 'view'>,
  taken: Additions,
  isInstalled = children.programExists(ACCOUNTING_PROGRAM),
): readonly string[] {
  const range = view.get('facts')?.settings.settings?.mesh.range;
  if (!isInstalled || range === undefined) return [];
  const lines = accountingLines(serviceAddress(range, ACCOUNTING_ADDRESS));
  if (hasAll(taken, lines)) return lines;
  const { holders, reports } = view.get('registry') ?? {};
  const holder = holders?.find(({ role }) => role === ACCOUNTING);
  return holder !== undefined && reports?.[ACCOUNTING]?.fence === holder.fence ? lines : [];
}

/**
 * What slurmctld can start with, whether slurmdbd is there or not; the rest comes with the next look.
 *
 * @param folder the state of slurmctld
 */
export async function startable(before: Additions, folder: string): Promise<Additions> {
  const saved = await Promise.all(SAVED.map((name) => files.look(path.join(folder, name))));
  if (saved.every(Boolean)) return before;
  return { ...before, extra: before.extra.filter((line) => !/^AccountingSto/i.test(line)) };
}

/** From 24.11 on both sides number the cluster, and slurmctld ends when they differ. It reads its number as it starts. */
export async function agreeOnNumber(cluster: string, folder: string): Promise<void> {
  const file = path.join(folder, 'clustername');
  const own = (await files.readLimited(file, 1024))?.bytes.toString('utf8');
  const agreed = `${cluster}|${CLUSTER_NUMBER}`;
  if (own?.startsWith(`${cluster}|`) && own !== agreed) await files.writeDurable(file, agreed, 0o644);
}

function hasAll({ extra }: Additions, lines: readonly string[]): boolean {
  return lines.every((line) => extra.includes(line));
}
