/** The gate of a trial: what worked before works again. Each item has a name for people, which both agents must know. */
import { hash } from 'node:crypto';
import { files, programs, tcp } from '../../../base/host.ts';
import { ownCardOf } from '../../../cluster/discovery/own-card.ts';
import type { View } from '../../../cluster/engine/controller.ts';
import type { OperationContext } from '../../../runtime/contract/operation.ts';
import { findHardware } from '../../slurm/hardware/find-hardware.ts';
import { canRunJobs } from './slurm.ts';

type Node = Pick<OperationContext, 'get' | 'paths'>;

const [QUORUM, JOBS, WORKLOAD] = ['the quorum', 'a registered slurmd', 'the workload '];
const ANSWER_MS = 30_000;

export function isInQuorum({ get }: Pick<View, 'get'>): boolean {
  const { quorum = false, place, timers } = get('consensus') ?? {};
  return (
    quorum &&
    get('mesh')?.ready === true &&
    get('registry') !== undefined &&
    (place !== 'voter' || timers !== undefined)
  );
}

export async function whatWorks(node: Node): Promise<string[]> {
  const running = (node.get('workloads') ?? []).filter(({ state }) => state === 'running');
  return [
    ...(await systemFacts(node)),
    QUORUM,
    ...running.map(({ name }) => WORKLOAD + name),
    ...((await canRunJobs(node)) ? [JOBS] : []),
  ];
}

/** A workload that the new image or its settings omit is not missed. */
export async function judgeGate(
  node: Node,
  expected: readonly string[],
): Promise<{ unmet: string[]; isSystemUp: boolean }> {
  const workloads = node.get('workloads');
  const found = [...(await systemFacts(node)), ...(isInQuorum(node) && workloads ? [QUORUM] : [])];
  const ofSystem = expected.filter((it) => it !== JOBS && !it.startsWith(WORKLOAD) && !found.includes(it));
  if (ofSystem.length > 0) return { unmet: ofSystem, isSystemUp: false };
  const unmet = (workloads ?? [])
    .flatMap(({ name, state }) => (state === 'waiting' || state === 'failed' ? [WORKLOAD + name] : []))
    .filter((it) => expected.includes(it));
  if (unmet.length === 0 && expected.includes(JOBS) && (await canRunJobs(node)) === false) unmet.push(JOBS);
  return { unmet, isSystemUp: true };
}

async function systemFacts({ get, paths }: Node): Promise<string[]> {
  const hostKey = await files.readLimited(paths.hostKey, 4096);
  const moving = get('facts')?.settings.settings?.expose.address;
  const lan = (get('links') ?? []).map(({ name }) => name);
  return [
    ...addressFacts(await programs.runOk(['ip', '-json', 'address'], { timeoutMs: ANSWER_MS }), lan, moving),
    `the name ${ownCardOf({ get })?.name}`,
    ...(hostKey ? [`the host key ${hash('sha256', hostKey.bytes).slice(0, 8)}`] : []),
    ...((await tcp.refusal('127.0.0.1', 22, ANSWER_MS)) === undefined ? ['SSH'] : []),
    ...(await findHardware()).gpus.files.map((_, index) => `GPU ${index}`),
  ];
}

interface ShownLink {
  readonly ifname: string;
  readonly addr_info: readonly { family: string; local: string; scope: string; dynamic?: true }[];
}

/** Fixed addresses must return. DHCP may give other ones, and a new kernel may rename a card. Pure. @param moving with a role */
export function addressFacts(shown: string, lan: readonly string[], moving?: string): string[] {
  const links = (JSON.parse(shown) as ShownLink[])
    .filter(({ ifname }) => lan.includes(ifname))
    .map(({ addr_info }) => addr_info.filter(({ scope, local }) => scope === 'global' && local !== moving));
  return [
    ...links.flat().flatMap(({ local, dynamic }) => (dynamic ? [] : [`the address ${local}`])),
    ...links
      .filter((addresses) => addresses.some(({ family, dynamic }) => dynamic && family === 'inet'))
      .map((_, index) => (index === 0 ? 'an address from DHCP' : `DHCP on ${index + 1} cards`)),
  ];
}
