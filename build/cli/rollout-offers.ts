/** What running nodes are given: the way into a cluster, and settings. */

import { type Command, Option } from 'commander';
import { settingsSchema } from '../../agent/base/config/settings.ts';
import { count } from '../../agent/base/plural.ts';
import { checkDocument } from '../../settings/check.ts';
import { readYaml } from '../../settings/yaml.ts';
import type { Definition } from '../definition/definition.ts';
import { invalidDocument, readDocumentFile } from '../definition/invalid-document.ts';
import { loadDefinition } from '../definition/load.ts';
import { type Offer, offering, takenOf } from '../rollout/offer.ts';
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
    .description('give running nodes settings, which replace those of their seed')
    .argument('<file>', 'a node.yaml; docs/reference/node-yaml.md lists its settings')
    .action(async (file: string, flags: EachFlags) =>
      give(context, flags, { 'node.yaml': await settingsIn(file) }),
    );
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
  return Buffer.from(bytes).toString('utf8');
}

async function give(context: Context, flags: EachFlags, offer: Offer): Promise<void> {
  context.stopWithin(FINISH_MS);
  await onMachines(context, flags, {
    work: async (ssh, machine) => takenOf(offer, await ssh.run(machine, offering(offer), { asRoot: true })),
    say: () => 'taken',
    text: (answers) => `accepted by ${count(answers.length, 'node')}`,
  });
}
