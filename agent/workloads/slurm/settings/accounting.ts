import * as path from 'node:path';
import { children, files, tcp } from '../../../base/host.ts';
import { serviceAddress } from '../../../cluster/mesh/address.ts';
import { until } from '../../../runtime/contract/poll.ts';
import type { RoleContext } from '../../../runtime/contract/workload.ts';
import {
  ACCOUNTING,
  ACCOUNTING_ADDRESS,
  ACCOUNTING_PROGRAM,
  accountingLines,
  CLUSTER_NUMBER,
} from '../accounting/config.ts';
import { PORTS } from '../config.ts';
import type { Additions } from './additions.ts';

/** What slurmctld has saved of the database: without it, it waits for slurmdbd before it does anything else. */
const SAVED = ['last_tres', 'assoc_mgr_state'];
/** A slurmctld without accounting saves no more than this, and the next one saves only after five minutes. */
const NO_USERS_BYTES = 64;
const ENFORCES = /^AccountingStorageEnforce\s*=/i;
/** For a slurmdbd that was on the same machine as the last controller, and is starting elsewhere. */
const [DATABASE_MS, AGAIN_MS, ANSWER_MS] = [20_000, 200, 1_000];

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
 * With limits enforced and no slurmdbd, it refuses the jobs of users that it has not saved, and crashes if it has saved none
 * (24.11: `assoc_mgr_fill_in_user`).
 *
 * @param folder the state of slurmctld
 * @param answers whether slurmdbd does; asked only where that matters
 */
export async function startable(
  before: Additions,
  folder: string,
  answers: () => Promise<boolean>,
): Promise<Additions> {
  const without = { ...before, extra: before.extra.filter((line) => !/^AccountingSto/i.test(line)) };
  const [resources, users] = await Promise.all(SAVED.map((name) => files.look(path.join(folder, name))));
  if (resources === undefined || users === undefined) return without;
  if (!before.extra.some((line) => ENFORCES.test(line)) || (await answers())) return before;
  return users.size > NO_USERS_BYTES ? before : without;
}

/** @param patience with it, wait for one that is starting */
export async function databaseAnswers(
  { view }: Pick<RoleContext, 'view'>,
  patience?: AbortSignal,
): Promise<boolean> {
  const range = view.get('facts')?.settings.settings?.mesh.range;
  if (range === undefined || !children.programExists(ACCOUNTING_PROGRAM)) return false;
  const address = serviceAddress(range, ACCOUNTING_ADDRESS);
  const listens = async () => (await tcp.refusal(address, PORTS.accounting, ANSWER_MS)) === undefined;
  return patience === undefined ? listens() : until(listens, DATABASE_MS, patience, AGAIN_MS);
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
