/** What running nodes are given: the way into a cluster, and settings. */

import { type Command, Option } from 'commander';
import { settingsSchema } from '../../agent/base/config/settings.ts';
import { count } from '../../agent/base/plural.ts';
import { checkDocument } from '../../settings/check.ts';
import { readText } from '../../settings/text.ts';
import { readYaml } from '../../settings/yaml.ts';
import type { Definition } from '../definition/definition.ts';
import { invalidDocument, readDocumentFile } from '../definition/invalid-document.ts';
import { loadDefinition } from '../definition/load.ts';
import { silentProgress } from '../progress.ts';
import { onEachMachine } from '../rollout/each-machine.ts';
import { loadInventory } from '../rollout/inventory.ts';
import { replaceLabels, sendLabels } from '../rollout/labels.ts';
import type { Machine } from '../rollout/machine.ts';
import { type Offer, offering, takenOf } from '../rollout/offer.ts';
import { giveToClusters, giveToNode, lookAt } from '../rollout/settings.ts';
import type { Ssh } from '../rollout/ssh.ts';
import type { Context } from './context.ts';
import { type EachFlags, onMachines, overMachines } from './rollout-each.ts';
import { KEY_NAME, membership } from './seed.ts';

/** A change that has begun is finished, also after Ctrl-C: the node has looked at it by then. */
export const FINISH_MS = 90_000;

export interface SeedFlags extends EachFlags {
  readonly key: string | true;
  readonly token?: string;
}

export function addOffers(family: Command, context: Context): void {
  const admit = async (flags: SeedFlags) =>
    give(context, flags, await offerOf(await loadDefinition(context.globals().definition), flags));
  overMachines(family.command('seed'))
    .description('send the cluster key to running nodes so that they join')
    .addOption(keyOption())
    .action(admit);
  overMachines(family.command('token'))
    .description('send an enrolment token to running nodes so that they join')
    .argument('<file>', 'a token from node-agent token create')
    .action((token: string, flags: EachFlags) => admit({ ...flags, key: true, token }));
  overMachines(family.command('settings'))
    .description("replace the cluster's settings; with --only or --where, those of single nodes")
    .argument('<file>', 'a node.yaml; docs/reference/node-yaml.md lists its settings')
    .action(async (file: string, flags: EachFlags) => giveSettings(context, flags, await settingsIn(file)));
  overMachines(family.command('labels'))
    .description('give running nodes the labels of the inventory')
    .action((flags: EachFlags) => giveLabels(context, flags));
}

/** The options of commands that give a way into the cluster. */
export function withMembership(command: Command): Command {
  return command
    .addOption(keyOption())
    .option('--token <file>', 'an enrolment token (node-agent token create) instead of the key');
}

function keyOption(): Option {
  return new Option('--key <file>', 'the cluster key').default(true, `${KEY_NAME} next to the definition`);
}

/** @throws OperatorError `key.*`, `seed.invalid` */
export async function offerOf(definition: Definition, flags: SeedFlags): Promise<Offer> {
  const { clusterKey, joinToken } = await membership(definition, flags);
  return {
    ...(clusterKey === undefined ? {} : { 'cluster.key': `${clusterKey}\n` }),
    ...(joinToken === undefined ? {} : { 'cluster.token': `${joinToken}\n` }),
  };
}

const SETTINGS = {
  name: 'settings',
  create: 'pass a file with settings of a node, such as node.yaml',
  manual: 'docs/reference/node-yaml.md',
} as const;

/** @throws OperatorError with every mistake: one look here spares a refusal by each node */
async function settingsIn(file: string): Promise<string> {
  const bytes = await readDocumentFile(file, SETTINGS);
  const options = { versioned: true, showFound: false };
  const { mistakes } = checkDocument(readYaml(bytes), settingsSchema, options);
  if (mistakes !== undefined) throw invalidDocument(file, mistakes, SETTINGS);
  return readText(bytes).text ?? '';
}

async function give(context: Context, flags: EachFlags, offer: Offer): Promise<void> {
  context.stopWithin(FINISH_MS);
  await onMachines(context, flags, {
    work: async (ssh, machine) => {
      const taken = takenOf(offer, await ssh.run(machine, offering(offer), { asRoot: true }));
      await sendLabels(ssh, machine);
      return taken;
    },
    say: () => 'taken',
    text: (answers) => `accepted by ${count(answers.length, 'node')}`,
  });
}

async function giveSettings(context: Context, flags: EachFlags, text: string): Promise<void> {
  context.stopWithin(FINISH_MS);
  const toClusters = async (ssh: Ssh) => {
    const { machines } = await loadInventory(flags.inventory);
    const options = {
      parallel: flags.parallel,
      signal: context.signal,
      progress: silentProgress,
      say: () => '',
    };
    return giveToClusters(
      ssh,
      await onEachMachine(machines, (machine) => lookAt(ssh, machine), options),
      text,
    );
  };
  let rest: ReturnType<typeof toClusters> | undefined;
  const giveTo = async (ssh: Ssh, machine: Machine) => {
    if (flags.only !== undefined || flags.where !== undefined)
      return giveToNode(ssh, machine, await lookAt(ssh, machine), text);
    rest ??= toClusters(ssh);
    return (await rest)(machine);
  };
  await onMachines(context, flags, {
    work: async (ssh, machine) => {
      const given = await giveTo(ssh, machine);
      await sendLabels(ssh, machine);
      return given;
    },
    say: () => 'taken',
    text: (answers) =>
      [
        `accepted by ${count(answers.length, 'node')}`,
        ...new Set(answers.flatMap(({ value }) => value.note ?? [])),
      ].join('\n'),
  });
}

async function giveLabels(context: Context, flags: EachFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  await onMachines(context, flags, {
    work: async (ssh, machine) => {
      await replaceLabels(ssh, machine);
      return { labels: machine.labels };
    },
    say: ({ labels }) => count(Object.keys(labels).length, 'label'),
    text: (answers) => `stored on ${count(answers.length, 'node')}`,
  });
}
