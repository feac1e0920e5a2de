import * as path from 'node:path';
import { AgentError } from '../../base/errors.ts';
import { clock, fileStream, files } from '../../base/host.ts';
import { confirm, isYes } from '../../base/terminal/confirm.ts';
import { printable } from '../../base/terminal/table.ts';
import type { TokenView } from '../../cluster/admission/requests.ts';
import type { Done } from '../../cluster/engine/done.ts';
import { findMember } from '../../cluster/registry/find-node.ts';
import { letJobsEnd } from '../../workloads/slurm/cli/await-jobs.ts';
import { ask, ORDER_MS } from '../api/client.ts';
import type { MemberView } from '../api/view.ts';
import type { RecoverWish } from '../operations/operations.ts';
import { askAgent, type Context, type Options, orderAgent, printResult } from './context.ts';
import { tokenTable } from './token.ts';

/**
 * Commands that the running agent carries out. Dangerous ones ask first. A leave, a reset or a recovery may take
 * minutes, since engines stop in order.
 */

export interface YesOptions extends Options {
  readonly yes?: boolean;
}

interface LeaveOptions extends YesOptions {
  readonly wait: string;
}

interface EvictOptions extends LeaveOptions {
  readonly revokeTokens?: boolean;
}

const LONG_MS = 300_000;

interface JoinOptions extends Options {
  readonly forget?: boolean;
}

export async function join(context: Context, options: JoinOptions, [address = '']: readonly string[]) {
  await send(context, options, options.forget ? '/v1/join/forget' : '/v1/join', { address });
}

export async function leave(context: Context, options: LeaveOptions) {
  await confirm(context, options.yes, {
    about: `This node will hand over its roles, give up its vote and leave the cluster.\n${jobsGet(options.wait)}\nIt keeps its identity and its key. To return: node-agent join ADDRESS`,
    command: 'node-agent leave',
  });
  await letOwnJobsEnd(context, options.wait);
  await send(context, options, '/v1/leave', {}, LONG_MS);
}

function jobsGet(wait: string): string {
  return wait === '0' ? 'Jobs running here end at once.' : `Jobs running here have ${wait} to finish.`;
}

async function letOwnJobsEnd(context: Context, wait: string): Promise<void> {
  const { members } = await askAgent<{ members: readonly MemberView[] }>(context, '/v1/members');
  const own = members.find(({ self }) => self);
  if (own !== undefined) await letJobsEnd(context, own, wait, 'leaving the cluster');
}

/** The node is resolved first, so that a confirmation applies to one node; its id is sent. */
export async function evict(context: Context, options: EvictOptions, [node = '']: readonly string[]) {
  const { members } = await askAgent<{ members: readonly MemberView[] }>(context, '/v1/members');
  const member = findMember(members, node);
  await confirm(context, options.yes, {
    about: `${described(member)} will be removed from the cluster, and its identity refused until it is readmitted.`,
    command: `node-agent evict ${member.id}`,
  });
  const revokeTokens = options.revokeTokens ?? (!options.yes && (await offerToRevoke(context)));
  await letJobsEnd(context, member, options.wait, 'to be evicted');
  await send(context, options, '/v1/evict', { node: member.id, ...(revokeTokens ? { revokeTokens } : {}) });
}

/** Anyone with a token that the node may have read can join. */
async function offerToRevoke(context: Context): Promise<boolean> {
  const { tokens } = await askAgent<{ tokens: readonly TokenView[] }>(context, '/v1/tokens', ORDER_MS);
  const live = tokens.filter(({ expired, usesLeft }) => !expired && usesLeft > 0);
  if (live.length === 0) return false;
  const list = tokenTable(live, clock.wallClock()).join('\n');
  context.print('stderr', `Valid enrolment tokens that the node may have read:\n${list}\n`);
  return isYes(context, `Revoke ${live.length === 1 ? 'it' : `these ${live.length}`} too? [y/N] `);
}

/** Names may be ambiguous; the id and the addresses identify the machine. */
function described({ name, id, self, status, meshAddress, lanAddress }: MemberView): string {
  const addresses = [meshAddress, lanAddress].filter((address) => address !== undefined).join(', ');
  const here = self ? ', this node' : '';
  return printable(`${name} (${id}, ${addresses || 'no address known'}, ${status}${here})`);
}

export async function readmit(context: Context, options: Options, [node = '']: readonly string[]) {
  await send(context, options, '/v1/readmit', { node });
}

export async function roleMove(
  context: Context,
  options: Options,
  [role = '', node = '']: readonly string[],
): Promise<void> {
  await send(context, options, '/v1/roles/move', { role, node }, LONG_MS);
}

export async function roleRestore(
  context: Context,
  options: YesOptions & { readonly older?: boolean },
  [role = '']: readonly string[],
): Promise<void> {
  if (!options.older) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: 'a role restores its newest state automatically',
      fix: `to allow an older one: node-agent role restore ${role} --older`,
    });
  }
  await confirm(context, options.yes, {
    about: `The role ${role} will start with the newest state that can be reached.\nChanges that only unreachable nodes have are lost permanently.`,
    command: `node-agent role restore ${role} --older`,
  });
  await send(context, options, '/v1/roles/restore-older', { role });
}

export async function keyRotate(context: Context, options: YesOptions) {
  await confirm(context, options.yes, {
    about:
      'Every live node gets a new cluster key; the cluster keeps running.\nSeeds with the old key stop working: get the new key with node-agent key show.\nAll enrolment tokens are revoked at once: create new ones with node-agent token create after the change.',
    command: 'node-agent key rotate',
  });
  await send(context, options, '/v1/rotate-key', {});
}

export async function reset(context: Context, options: LeaveOptions) {
  await confirm(context, options.yes, {
    about: `This node will leave its cluster and remove its identity, cluster key, settings from the seed, and copy of the cluster state.\n${jobsGet(options.wait)}\nThe image stays. This cannot be undone.`,
    command: 'node-agent reset',
  });
  await letOwnJobsEnd(context, options.wait);
  await send(context, options, '/v1/reset', {}, LONG_MS);
}

interface RecoverOptions extends YesOptions {
  /** A file; true: the newest snapshot on this node. */
  readonly fromSnapshot?: string | true;
  readonly forceNewCluster?: boolean;
  readonly follow?: string;
  readonly trustDisk?: boolean;
}

export async function recover(context: Context, options: RecoverOptions) {
  const wish = recoverWish(options);
  const snapshot = wish.mode === 'from-snapshot' ? wish.snapshot : undefined;
  if (snapshot !== undefined) await mustBeFile(snapshot, 'node-agent snapshot list');
  await confirm(context, options.yes, {
    about: RECOVERIES[wish.mode],
    ...(wish.mode === 'follow' ? {} : { more: () => whoAnswers(context) }),
    command: `node-agent recover ${flagsOf(wish)}`,
  });
  await sendWithSnapshot(context, options, '/v1/recover', { ...wish, snapshot });
}

/** As {@link send}, with a snapshot that the agent may be unable to read where it is. */
export async function sendWithSnapshot(
  context: Context,
  options: Options,
  route: string,
  { snapshot, ...wish }: { readonly snapshot?: string | undefined },
): Promise<void> {
  if (snapshot === undefined) return await send(context, options, route, wish, LONG_MS);
  await whereTheAgentReads(snapshot, context.paths.state, async (place) => {
    const done = await orderAgent<Done>(context, route, { ...wish, snapshot: place }, LONG_MS);
    // The agent reports the file that it used.
    tell(context, options, {
      ...done,
      done: done.done.replace(path.basename(place), path.basename(snapshot)),
    });
  });
}

/** @param list shows which ones there are */
export async function mustBeFile(file: string, list: string): Promise<void> {
  if ((await files.look(file))?.kind === 'file') return;
  throw new AgentError({
    code: 'recover.no-snapshot',
    exit: 'usage',
    message: `there is no snapshot ${file}`,
    fix: `see which ones this node has: ${list}`,
  });
}

/**
 * The agent's unit cannot see home folders and has a private /tmp. A file from elsewhere is copied to the agent's
 * folder, under a name that the agent removes if this command is killed.
 */
async function whereTheAgentReads(
  file: string,
  state: string,
  work: (place: string) => Promise<void>,
): Promise<void> {
  if (file.startsWith(`${state}/`)) return await work(file);
  const copy = files.temporaryBeside(path.join(state, 'recover-from.db'));
  try {
    await fileStream.copyDurable(file, copy);
    await work(copy);
  } finally {
    await files.remove(copy);
  }
}

async function whoAnswers({ paths }: Context): Promise<string> {
  const { lines } = await ask<{ lines: readonly string[] }>(paths.socket, '/v1/recover', LONG_MS);
  return lines.map(printable).join('\n');
}

const ASIDE = 'The current data is set aside, not deleted.';
const ONCE = `Only for a permanent loss of quorum. Run it on one node, once.\n${ASIDE}`;
const RECOVERIES: Readonly<Record<RecoverWish['mode'], string>> = {
  'from-snapshot': `This node will rebuild the cluster from a snapshot. Later writes are lost, all enrolment tokens are revoked, the cluster key is replaced, and all other members join again.\n${ONCE}`,
  'force-new-cluster': `This node will rebuild the cluster from its own data. Writes that only other members had are lost, all enrolment tokens are revoked, and all other members join again.\n${ONCE}`,
  follow: `This node will leave its cluster, join the one recovered on the named node, and accept that node's cluster key.\n${ASIDE}`,
  'trust-disk':
    'etcd will start with the data on this disk, which may be a copy or older than what other nodes know of this one.\nOnly when no other machine has newer data: after all nodes were restored from backups, or a single node got another mainboard. A voter with old data can lose what the others wrote.',
};

function flagsOf(wish: RecoverWish): string {
  if (wish.mode === 'follow') return `--follow ${wish.node}`;
  if (wish.mode === 'trust-disk') return '--trust-disk';
  return wish.snapshot === undefined ? `--${wish.mode}` : `--${wish.mode} ${wish.snapshot}`;
}

function recoverWish({ fromSnapshot, forceNewCluster, follow, trustDisk }: RecoverOptions): RecoverWish {
  const ways = [fromSnapshot, forceNewCluster, follow, trustDisk].filter((way) => way !== undefined);
  if (ways.length !== 1) {
    throw new AgentError({
      code: 'usage',
      exit: 'usage',
      message: 'expected one of --from-snapshot [FILE], --force-new-cluster, --follow NODE and --trust-disk',
      fix: 'node-agent recover --help',
    });
  }
  if (follow !== undefined) return { mode: 'follow', node: follow };
  if (trustDisk) return { mode: 'trust-disk' };
  if (fromSnapshot === undefined) return { mode: 'force-new-cluster' };
  return typeof fromSnapshot === 'string'
    ? { mode: 'from-snapshot', snapshot: path.resolve(fromSnapshot) }
    : { mode: 'from-snapshot' };
}

/** Send the command and print the result. @throws AgentError what the agent refuses */
export async function send(
  context: Context,
  options: Options,
  path: string,
  body: unknown,
  timeoutMs?: number,
): Promise<void> {
  tell(context, options, await orderAgent<Done>(context, path, body, timeoutMs));
}

export function tell(context: Context, options: Options, done: Done): void {
  printResult(context, options, done, (it) => (it.note === undefined ? it.done : `${it.done}\n${it.note}`));
}
