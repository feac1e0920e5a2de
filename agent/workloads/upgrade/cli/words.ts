/** Checks and progress for people. Pure. */
import type { Problem } from '../../../base/errors.ts';
import { count } from '../../../base/plural.ts';
import { firstFew, printable, table } from '../../../base/terminal/table.ts';
import type { Check } from '../check.ts';
import type { UpgradeView } from '../operations.ts';
import type { StartFlags } from '../pace.ts';
import { titleOf } from '../record.ts';

const STATES = {
  current: 'already runs it',
  off: 'not reachable; catches up when it returns',
  skipped: 'skipped',
} as const;

/** Nodes with the same findings stand together. */
export function checkText({ build, nodes, warnings }: Check): string {
  const groups = Map.groupBy(nodes, ({ state, leftOut, refusals, losses }) => {
    if (state !== 'checked') return STATES[state];
    if (leftOut !== undefined) return `left out: ${printable(leftOut)}`;
    const [head, items] = refusals.length > 0 ? ['refused', refusals] : ['would lose', losses];
    return items.length === 0 ? 'ready; nothing is lost' : [head, ...items.map(printable)].join('\n    ');
  });
  return [
    `image ${build}`,
    ...[...groups].map(
      ([text, those]) =>
        `  ${firstFew(
          those.map(({ name }) => name),
          8,
        )}: ${text}`,
    ),
    ...warnings.map((it) => `warning: ${it}`),
  ].join('\n');
}

export function isNeeded({ nodes }: Check): boolean {
  return nodes.some(
    ({ state, leftOut }) => state === 'off' || (state === 'checked' && leftOut === undefined),
  );
}

/** Why the upgrade must not start. */
export function objectionTo(check: Check, flags: StartFlags): Omit<Problem, 'exit'> | undefined {
  const evidence = checkText(check);
  const refusing = check.nodes.filter(({ refusals }) => refusals.length > 0);
  const fits = check.nodes.some(
    ({ state, leftOut }) => state === 'current' || (state === 'checked' && !leftOut),
  );
  if (refusing.length > 0 || !fits) {
    return {
      code: 'upgrade.refused',
      message: fits
        ? `${count(refusing.length, 'node')} cannot take this bundle`
        : 'no node takes this bundle',
      evidence,
      fix: `build a bundle that fits${fits ? ', or leave nodes out with --skip' : ''}; see docs/guides/upgrade.md`,
    };
  }
  if (flags.check || flags.yes || check.nodes.every(({ losses }) => losses.length === 0)) return undefined;
  return {
    code: 'upgrade.losses',
    message: 'the upgrade was not started: nodes have packages or files that the new image lacks',
    evidence,
    fix: "add them to the definition, list the files in the node's /etc/clusteros/keep, or add --yes",
  };
}

const MEANINGS: Readonly<Record<string, string>> = {
  off: 'not reachable',
  silent: 'its agent does not answer, lacks the quorum, or is too old (clusteros-build rollout agent)',
  restarting: 'if it stays away, switch it off and on: it then starts its old image',
};

export function statusText({ upgrade, waitsFor, nodes }: UpgradeView): string {
  const groups = Map.groupBy(nodes, ({ image, step, detail }) => [image, step, detail].join('\n'));
  const rows = [...groups.values()].map((those) => {
    const { image, step, detail = MEANINGS[step ?? ''] ?? '' } = those[0] ?? {};
    return [
      firstFew(
        those.map(({ name }) => name),
        3,
      ),
      image,
      step,
      detail,
    ];
  });
  const lines = table(['NODES', 'IMAGE', 'STEP', 'DETAIL'], rows);
  if (upgrade === undefined) return ['this cluster has had no upgrade', '', ...lines].join('\n');
  const done = nodes.filter(({ step }) => step === 'done').length;
  const fix = fixOf(upgrade.state, nodes);
  return [
    `the ${titleOf(upgrade)} is ${upgrade.state}: ${done} of ${count(nodes.length, 'node')} done`,
    ...(upgrade.reason === undefined ? [] : [`stopped by ${printable(upgrade.reason)}`]),
    ...(waitsFor === undefined ? [] : [`waiting for ${waitsFor}`]),
    ...['', ...lines],
    ...(fix === undefined ? [] : ['', `fix: ${fix}`]),
  ].join('\n');
}

function fixOf(state: string, nodes: UpgradeView['nodes']): string | undefined {
  if (state === 'paused') return 'run node-agent upgrade resume';
  if (state === 'stopped')
    return 'see journalctl --boot=-1 on that node. Then roll out a corrected image, or run node-agent upgrade resume, skip NODE or rollback';
  const slow = nodes.find(({ step = '' }) => ['draining', 'blocked', 'silent'].includes(step));
  return state === 'running' && slow
    ? `wait, or continue without it: node-agent upgrade skip ${printable(slow.name)}`
    : undefined;
}
