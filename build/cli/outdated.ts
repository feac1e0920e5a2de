import { Option } from 'commander';
import { count } from '../../agent/base/plural.ts';
import { loadDefinition } from '../definition/load.ts';
import { errorAsJson, type OperatorError } from '../errors.ts';
import { commandFor } from '../host/command-again.ts';
import { COMMAND } from '../host.ts';
import { type System, systemOfNode, systemsOfArtifact } from '../outdated/installed.ts';
import type { Update } from '../outdated/policy.ts';
import { type Report, reportsOn } from '../outdated/report.ts';
import { silentProgress } from '../progress.ts';
import { chooseMachines } from '../rollout/choose.ts';
import { onEachMachine } from '../rollout/each-machine.ts';
import { loadInventory } from '../rollout/inventory.ts';
import { grouped, groupedFailures } from '../rollout/outputs.ts';
import { withSsh } from '../rollout/ssh.ts';
import type { Context, Register } from './context.ts';
import { type EachFlags, exitOf, overMachines } from './rollout-each.ts';
import { table } from './table.ts';

interface OutdatedFlags extends EachFlags {
  readonly mirror?: string;
  readonly failOn?: 'security' | 'any';
}

interface Found {
  readonly systems: readonly System[];
  readonly failures: readonly { readonly name: string; readonly error: OperatorError }[];
}

export const registerOutdated: Register = (program, context) => {
  overMachines(program.command('outdated'))
    .description('list the security updates and other updates that nodes or an image lack')
    .argument('[artifact]', 'an artifact, its folder or its manifest (default: the nodes of the inventory)')
    .option('--mirror <url>', 'the package mirror')
    .addOption(
      new Option('--fail-on <updates>', 'exit with 7 if there are such updates').choices(['security', 'any']),
    )
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} outdated
  ${COMMAND} outdated dist/clusteros-debian-13-amd64
  ${COMMAND} outdated --fail-on security --json
`,
    )
    .action((artifact: string | undefined, flags: OutdatedFlags) => outdated(context, artifact, flags));
};

async function outdated(context: Context, artifact: string | undefined, flags: OutdatedFlags): Promise<void> {
  const definition = await loadDefinition(context.globals().definition);
  const { systems, failures }: Found =
    artifact === undefined
      ? await askNodes(context, flags)
      : { systems: await systemsOfArtifact(artifact), failures: [] };
  const reports = await reportsOn(systems, definition, flags.mirror, context.signal);
  const behind = reports.filter(({ security, other }) => security.length + other.length > 0);
  const mirror = flags.mirror === undefined ? [] : ['--mirror', flags.mirror];
  const stepFor = ({ adopted, base }: Report): string => {
    if (adopted) return 'on adopted machines: sudo apt-get update && sudo apt-get upgrade';
    const build = commandFor(
      context.globals().definition,
      'image',
      '--target',
      'upgrade',
      ...(base === definition.base.name ? [] : ['--base', base]),
      ...mirror,
    );
    return definition.base.snapshot === undefined ? build : `set base.snapshot to today, then: ${build}`;
  };
  const next = [...new Set(behind.map(stepFor))];
  const failed = failures.map(({ name, error }) => ({ machine: name, error: errorAsJson(error) }));
  context.answer({ systems: reports, failed, next }, () =>
    [...reports.map(reportAsText), ...next.map((step) => `next     ${step}`)].join('\n\n'),
  );
  if (failures.length > 0) {
    if (!context.globals().json) context.note(`\n${groupedFailures(failures)}`);
    context.exitWith(exitOf(failures.map(({ error }) => error.exit)));
  } else if (flags.failOn && behind.some(({ security }) => flags.failOn === 'any' || security.length > 0))
    context.exitWith('boot');
}

async function askNodes({ signal, note }: Context, flags: EachFlags): Promise<Found> {
  const inventory = await loadInventory(flags.inventory);
  for (const line of inventory.notes ?? []) note(`clusteros: ${line}`);
  const machines = chooseMachines(inventory.machines, flags);
  const options = { parallel: flags.parallel, signal, progress: silentProgress, say: () => '' };
  const outcomes = await withSsh(inventory, signal, (ssh) =>
    onEachMachine(machines, (machine) => systemOfNode(ssh, machine), options),
  );
  return {
    systems: outcomes.flatMap(({ value }) => value ?? []),
    failures: outcomes.flatMap(({ machine, error }) =>
      error === undefined ? [] : [{ name: machine.name, error }],
    ),
  };
}

function reportAsText({ names, base, packages, archive, security, other, unknown }: Report): string {
  const section = (kind: string, updates: readonly Update[]): string[] =>
    updates.length === 0
      ? [`no ${kind} updates`]
      : [
          `${count(updates.length, `${kind} update`)}:`,
          ...table(updates.map(({ name, installed, available }) => ['', name, installed, '->', available])),
        ];
  const text = [
    `: ${count(packages, 'package')} of ${base}, compared with the archive of ${archive.date.slice(0, 10)}`,
    ...section('security', security),
    ...section('other', other),
    ...(unknown.length === 0 ? [] : [`not in the archive: ${unknown.join(', ')}`]),
  ].join('\n  ');
  return grouped(names.map((name) => ({ name, text })));
}
