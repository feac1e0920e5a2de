import { changedLabels } from '../../base/config/labels.ts';
import { ownCardOf } from '../../cluster/discovery/own-card.ts';
import type { FoundCondition } from '../../cluster/engine/controller.ts';
import { isFullDisk } from '../../runtime/contract/disk-space.ts';
import type { NodeContext } from '../../runtime/contract/workload.ts';

/** Of a node that left: it takes jobs again when it comes back. */
export const LEFT = 'left the cluster';

/** Of a node that was drained for a shutdown: it takes jobs again after the next boot. */
export const SHUTS_DOWN = 'shutdown or reboot';

/** The output of `scontrol --oneliner show node`. */
export interface NodeState {
  /** `IDLE+DRAIN`, `DOWN`, ...; without the mark of how it was registered. */
  readonly flags: readonly string[];
  readonly features: string;
  /** How many graphics cards SLURM expects. */
  readonly gpus: number;
  readonly processors: number;
  /** MiB */
  readonly memory: number;
  /** MiB */
  readonly scratch: number;
  readonly reason: string | undefined;
}

/** Pure. */
export function stateOf(shown: string): NodeState {
  const read = (key: string) => new RegExp(`(?:^| )${key}=(\\S*)`).exec(shown)?.[1];
  // The reason is the one value with blanks, and stands last.
  const reason = / Reason=(.*?)(?: \[[^\]]*\])?\s*$/.exec(shown)?.[1];
  return {
    flags: (read('State') ?? '').split('+').map((flag) => flag.replace(/[*~#!%$@^-]+$/, '')),
    features: read('AvailableFeatures') ?? '',
    processors: Number(read('CPUTot') ?? 0),
    memory: Number(read('RealMemory') ?? 0),
    scratch: Number(read('TmpDisk') ?? 0),
    gpus: Number(/^gpu:(\d+)/.exec(read('Gres') ?? '')?.[1] ?? 0),
    reason,
  };
}

/** What keeps jobs from this node. Pure. */
export function troubleWith(name: string, { flags, reason }: NodeState): readonly FoundCondition[] {
  const state = ['DOWN', 'DRAIN', 'INVALID_REG'].find((flag) => flags.includes(flag));
  if (state === undefined || (reason?.startsWith(SHUTS_DOWN) && !flags.includes('INVALID_REG'))) return [];
  const mend = flags.includes('INVALID_REG')
    ? 'restore the missing resources; to continue without them,'
    : 'correct the cause, then';
  return [
    {
      code: `slurm.node-${state === 'DOWN' ? 'down' : 'drained'}`,
      state: 'waiting',
      summary: `SLURM starts no jobs on this node: it is ${state === 'DOWN' ? 'down' : 'drained'}`,
      evidence: reason,
      endedBy: isFullDisk(reason ?? '')
        ? 'free some space on this disk; the node then resumes automatically'
        : `${mend} run sudo node-agent slurm resume ${name}`,
    },
  ];
}

/**
 * SLURM gave it up while its network or its clock was wrong. From then on it asks this node four times an hour whether it
 * is back (ping_nodes.c of SLURM), but hears it at once. Pure.
 */
export function wasSilent({ flags, reason }: NodeState): boolean {
  return flags.includes('DOWN') && reason === 'Not responding';
}

/** It was drained because cards, processors, memory or room on its disk were missing, and now it has all of them. Pure. */
export function isWholeAgain({ flags, reason = '' }: NodeState, room: true | string): boolean {
  const isDrained = flags.includes('DRAIN') && !flags.includes('INVALID_REG');
  return isDrained && room === true && (/^(gres\/gpu count |Low )/.test(reason) || isFullDisk(reason));
}

/** It was drained for a job number that it still knew from a former controller, which says nothing about the node. Pure. */
export function hasRefusedNumber({ flags, reason }: NodeState): boolean {
  return flags.includes('DRAIN') && !flags.includes('INVALID_REG') && reason === 'Duplicate jobid';
}

/** Labels as features, so that `--constraint=disk=ssd` and `--constraint=gpu` find this node; its image and processor too. Pure. */
export function featuresOf(
  { view, me }: Pick<NodeContext, 'view' | 'me'>,
  { model }: { readonly model: string },
): string {
  const settings = view.get('facts')?.settings.settings;
  const labels = changedLabels(settings?.labels ?? {}, view.get('registry')?.labels?.[me]);
  const words = Object.entries(labels).flatMap(([key, value]) =>
    value === '' ? [key] : [key, `${key}=${value}`],
  );
  const facts = Object.entries({ image: ownCardOf(view)?.versions?.image ?? '', cpu: model })
    .filter(([key, value]) => value !== '' && !(key in labels))
    .map(([key, value]) => `${key}=${featureWord(value)}`);
  return ['clusteros', ...words, ...facts].join(',');
}

/** `Intel(R) Xeon(R) CPU E5-2680 v4 @ 2.40GHz` is `intel-xeon-e5-2680-v4`: brackets and blanks have a meaning in constraints. */
function featureWord(name: string): string {
  const plain = name.toLowerCase().replace(/\((r|tm)\)|@.*|\b(cpu|processor|\d+-core)\b/g, ' ');
  return plain.match(/[a-z0-9.]+/g)?.join('-') ?? 'unknown';
}
