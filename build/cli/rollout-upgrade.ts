import type { Command } from 'commander';
import { checkText } from '../../agent/workloads/upgrade/cli/words.ts';
import { START_OPTIONS } from '../../agent/workloads/upgrade/commands.ts';
import { paceOf, type StartFlags } from '../../agent/workloads/upgrade/pace.ts';
import { openCache } from '../cache.ts';
import type { Definition } from '../definition/definition.ts';
import { loadDefinition } from '../definition/load.ts';
import { humanSize } from '../definition/size.ts';
import { OperatorError } from '../errors.ts';
import { eventProgress } from '../events.ts';
import { agentProgram } from '../pipeline.ts';
import type { Progress } from '../progress.ts';
import { proofFor } from '../rollout/agent/proof.ts';
import { type NewAgent, newAgent } from '../rollout/agent/update.ts';
import { chooseMachines } from '../rollout/choose.ts';
import { INVENTORY_NAME, loadInventory } from '../rollout/inventory.ts';
import { withSsh } from '../rollout/ssh.ts';
import { openBundle } from '../rollout/upgrade/bundle.ts';
import { rollOutUpgrade } from '../rollout/upgrade/upgrade.ts';
import { NO_RELEASE_KEY, publicReleaseKey, releaseKeyOf } from '../trust/release-key.ts';
import type { Context } from './context.ts';
import { FINISH_MS } from './rollout-offers.ts';

interface UpgradeFlags extends StartFlags {
  readonly inventory: string;
  readonly via?: string;
}

/** It has no `--only`: an upgrade reaches the whole cluster, whichever machines the inventory lists. */
export function addUpgrade(family: Command, context: Context): void {
  const command = family
    .command('upgrade')
    .description('hand a bundle to one node; the cluster then upgrades all of its nodes in turns')
    .argument('<bundle>', 'the file or folder that image --target upgrade made')
    .option('--inventory <file>', 'machines.yaml, an Ansible inventory or a list of hosts', INVENTORY_NAME)
    .option('--via <machine>', 'the node that gets the bundle (default: the first core node)');
  for (const [flags, meaning] of START_OPTIONS) command.option(flags, meaning);
  command.action((place: string, flags: UpgradeFlags) => upgrade(context, place, flags));
}

async function upgrade(context: Context, place: string, flags: UpgradeFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  const { signal } = context;
  const pace = paceOf(flags);
  if (typeof pace === 'string') throw new OperatorError({ code: 'flag.invalid', message: pace });
  const definition = await loadDefinition(context.globals().definition);
  const bundle = await openBundle(place, publicReleaseKey(definition));
  const key = releaseKeyOf(definition);
  if (key === undefined) context.note(`clusteros: ${NO_RELEASE_KEY}`);
  const inventory = await loadInventory(flags.inventory);
  const { machines } = inventory;
  const via = flags.via === undefined ? machines : chooseMachines(machines, { only: [flags.via] });
  const given = {
    machines,
    via,
    bundle,
    pace,
    flags,
    key,
    signal,
    agent: () => ownAgent(definition, signal),
  };
  const work = (progress: Progress): ReturnType<typeof rollOutUpgrade> =>
    withSsh(inventory, signal, (ssh) => rollOutUpgrade({ ...given, ssh, progress }), { patient: true });
  if (context.globals().json)
    return context.emit({ event: 'result', ...(await work(eventProgress(context.emit))) });
  const { check, started } = await context.showSteps(work);
  const sent =
    started &&
    `\n\n${humanSize(started.sentBytes)} sent to ${started.machine}; ${started.done}\n${started.note ?? ''}`;
  context.answer(undefined, () => checkText(check) + (sent ?? ''));
}

async function ownAgent(definition: Definition, signal: AbortSignal): Promise<NewAgent> {
  const cache = await openCache();
  const program = await agentProgram(cache, signal, () => {});
  const proof = await proofFor(definition, { file: undefined, sha256: program.sha256, signKey: undefined });
  return { ...newAgent(program, cache), proof };
}
