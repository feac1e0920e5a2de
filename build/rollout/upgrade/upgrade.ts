/** From a bundle and an inventory to an upgrade that the cluster runs on its own. */
import type { Done } from '../../../agent/cluster/engine/done.ts';
import type { Check } from '../../../agent/workloads/upgrade/check.ts';
import { isNeeded, objectionTo } from '../../../agent/workloads/upgrade/cli/words.ts';
import type { Pace, StartFlags } from '../../../agent/workloads/upgrade/pace.ts';
import { OperatorError } from '../../errors.ts';
import { type Progress, silentProgress } from '../../progress.ts';
import { type NewAgent, updateAgent } from '../agent/update.ts';
import { type Outcome, onEachMachine } from '../each-machine.ts';
import type { Machine } from '../machine.ts';
import type { Ssh } from '../ssh.ts';
import type { Bundle } from './bundle.ts';
import { checkOnNode, pinKey, sendChanges, startOnNode } from './hand-over.ts';
import { checkBySsh, chooseSource, type Looked, lookAt } from './look.ts';

interface Rollout {
  readonly ssh: Ssh;
  readonly machines: readonly Machine[];
  /** Those of them that may get the bundle. */
  readonly via: readonly Machine[];
  readonly bundle: Bundle;
  readonly pace: Pace;
  readonly flags: StartFlags;
  /** The public release key. */
  readonly key: string | undefined;
  /** For nodes whose agent cannot upgrade. */
  readonly agent: () => Promise<NewAgent>;
  readonly progress: Progress;
  readonly signal: AbortSignal;
}

interface Result {
  readonly check: Check;
  readonly started?: Done & { readonly machine: string; readonly sentBytes: number };
}

const AT_ONCE = 32;

/** @throws OperatorError `upgrade.*`, `release.*`, `ssh.*` */
export async function rollOutUpgrade(rollout: Rollout): Promise<Result> {
  const { ssh, bundle, pace, flags, key, progress } = rollout;
  const seen = await onAll(rollout, 'look at the machines', rollout.machines, (machine) =>
    lookAt(ssh, machine),
  );
  const offered = seen.filter(({ machine }) => rollout.via.includes(machine));
  if (offered.every(({ error }) => error !== undefined)) valuesOf(offered);
  const source = chooseSource(
    offered.flatMap(({ value }) => value ?? []),
    bundle.header,
  );
  const nodes = seen.flatMap(({ value }) =>
    value !== undefined && value.cluster === source.cluster ? [value] : [],
  );
  const unseen = seen.flatMap(({ machine, error }) => (error ? [`${machine.name}: ${error.message}`] : []));
  const judged = (found: Check): Check => {
    const check = { ...found, warnings: [...found.warnings, ...unseen] };
    const objection = objectionTo(check, flags);
    if (objection !== undefined) throw new OperatorError({ ...objection, exit: 'command' });
    return check;
  };

  const older = nodes.filter(({ canUpgrade }) => !canUpgrade);
  if (older.length > 0) {
    const wanted = nodes.filter(({ name }) => !pace.skip.includes(name));
    const check = judged({
      build: bundle.header.build,
      nodes: await onNodes(rollout, 'check the nodes', wanted, (node) =>
        checkBySsh(ssh, node, bundle.header),
      ),
      warnings: ['some agents are too old for upgrades, and are updated first'],
    });
    if (flags.check) return { check };
    const agent = await progress.step('node agent', rollout.agent);
    await onNodes(rollout, 'update the agents', older, ({ machine }) =>
      updateAgent(ssh, machine, agent, () => {}),
    );
  }
  const unpinned = nodes.filter(({ hasKey, canUpgrade }) => canUpgrade && !hasKey);
  if (key !== undefined && !flags.check && unpinned.length > 0)
    await onNodes(rollout, 'pin the release key', unpinned, ({ machine }) => pinKey(ssh, machine, key));

  const to = { ssh, bundle, pace, machine: source.machine };
  const check = judged(await progress.step('check the cluster', (report) => checkOnNode(to, report)));
  if (flags.check || !isNeeded(check)) return { check };
  const sent = await progress.step(`send the bundle to ${to.machine.name}`, (report) =>
    sendChanges(to, report),
  );
  const done = await progress.step('start the upgrade', () => startOnNode(to));
  return { check, started: { ...done, machine: to.machine.name, sentBytes: sent + bundle.index.bytes } };
}

function onAll<T>(
  { progress, signal }: Rollout,
  title: string,
  machines: readonly Machine[],
  work: (machine: Machine) => Promise<T>,
): Promise<Outcome<T>[]> {
  return progress.step(title, () =>
    onEachMachine(machines, work, { parallel: AT_ONCE, signal, progress: silentProgress, say: () => '' }),
  );
}

async function onNodes<T>(
  rollout: Rollout,
  title: string,
  nodes: readonly Looked[],
  work: (node: Looked) => Promise<T>,
): Promise<T[]> {
  const byMachine = new Map(nodes.map((node) => [node.machine, node]));
  return valuesOf(
    await onAll(rollout, title, [...byMachine.keys()], (machine) => work(byMachine.get(machine) as Looked)),
  );
}

/** @throws the first error, with the name of its machine */
function valuesOf<T>(outcomes: readonly Outcome<T>[]): T[] {
  return outcomes.map(({ machine, value, error }) => {
    if (error === undefined) return value;
    throw new OperatorError({ ...error, message: `${machine.name}: ${error.message}`, cause: error });
  });
}
