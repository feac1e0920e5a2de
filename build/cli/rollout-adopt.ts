/** Machines that keep their system become nodes, and stop being nodes. */
import { type Command, InvalidArgumentError } from 'commander';
import { parseDuration } from '../../agent/interface/api/since.ts';
import type { BaseName } from '../../image-layers/layer.ts';
import { openCache } from '../cache.ts';
import { loadDefinition } from '../definition/load.ts';
import { OperatorError } from '../errors.ts';
import { findLargeFiles } from '../large-files.ts';
import { agentProgram } from '../pipeline.ts';
import { silentProgress } from '../progress.ts';
import { type Adopted, type AdoptOptions, adopt } from '../rollout/adopt/adopt.ts';
import { removing } from '../rollout/adopt/change-scripts.ts';
import type { Changes } from '../rollout/adopt/examine.ts';
import { hostSoftware } from '../rollout/adopt/host-software.ts';
import { type HostPackage, hostPackage, onlyOnce } from '../rollout/adopt/make-package.ts';
import { newAgent } from '../rollout/agent/update.ts';
import { sayingsIn } from '../rollout/facts.ts';
import { sendLabels } from '../rollout/labels.ts';
import { grouped } from '../rollout/outputs.ts';
import type { Context } from './context.ts';
import { type Answer, type EachFlags, onMachines, overMachines } from './rollout-each.ts';
import { FINISH_MS, offerOf, type SeedFlags, withMembership } from './rollout-offers.ts';

interface AdoptFlags extends SeedFlags {
  readonly check?: true;
  readonly replace?: true;
}

interface RemoveFlags extends EachFlags {
  readonly wait: string;
  readonly purge?: true;
}

export function addAdoption(family: Command, context: Context): void {
  withMembership(overMachines(family.command('adopt')))
    .description('install the agent on existing Debian or Ubuntu hosts; rerun to update')
    .option('--check', 'show what would change on each machine, without changing it')
    .option('--replace', 'allow replacing the existing files and packages that --check lists')
    .action((flags: AdoptFlags) => adoptAll(context, flags));
  overMachines(family.command('remove'))
    .description('undo adopt: leave the cluster and remove everything that adopt installed')
    .option('--wait <time>', 'how long to wait for running jobs, such as 30m, or 0', time, '10m')
    .option('--purge', 'delete the node state instead of keeping a backup')
    .action((flags: RemoveFlags) => removeAll(context, flags));
}

function time(text: string): string {
  if (text === '0' || parseDuration(text) !== undefined) return text;
  throw new InvalidArgumentError('expected a time such as 90s, 30m or 2h, or 0.');
}

async function adoptAll(context: Context, flags: AdoptFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  const definition = await loadDefinition(context.globals().definition);
  const onlyCheck = flags.check === true;
  const { signal } = context;
  const cache = await openCache();
  const sources = onlyOnce(async () => {
    const wanted = hostSoftware(definition, 'debian-13').largeFiles;
    const largeFiles = await findLargeFiles(wanted, { cache, signal, progress: silentProgress });
    const agent = await agentProgram(cache, signal, () => {});
    return { definition, agent, largeFiles, cache, signal };
  });
  const packages = new Map<BaseName, Promise<HostPackage>>();
  const options: AdoptOptions = {
    packageFor: (base) => {
      const found = packages.get(base) ?? sources().then((all) => hostPackage(base, all));
      packages.set(base, found);
      return found;
    },
    agent: onlyOnce(async () => newAgent((await sources()).agent, cache)),
    offer: onlyCheck ? {} : await offerOf(definition, flags),
    meshRange: definition.node.mesh.range,
    onlyCheck,
    replace: flags.replace === true,
  };
  await onMachines(context, flags, {
    work: async (ssh, machine, report) => {
      const adopted = await adopt(ssh, machine, options, report);
      if (!onlyCheck) await sendLabels(ssh, machine);
      return adopted;
    },
    say: ({ outcome }) => outcome,
    text: onlyCheck ? changesAsText : outcomesAsText,
  });
}

function outcomesAsText(answers: readonly Answer<Adopted>[]): string {
  const words = {
    adopted: 'adopted',
    updated: 'updated',
    unchanged: 'already up to date',
    checked: '',
  };
  return grouped(answers.map(({ name, value }) => ({ name, text: `: ${words[value.outcome]}` })));
}

function changesAsText(answers: readonly Answer<Adopted>[]): string {
  return grouped(
    answers.map(({ name, value: { changes } }) => ({
      name,
      text: changes === undefined ? ': nothing would change' : [':', ...linesOf(changes)].join('\n  '),
    })),
  );
}

function linesOf({ installs, newFiles, newUsers, replaces, obstacles, notes }: Changes): string[] {
  const list = (title: string, names: readonly string[]) =>
    names.length === 0 ? [] : [`${title} (${names.length}): ${names.join(' ')}`];
  return [
    ...obstacles.map((reason) => `cannot be adopted: ${reason}`),
    ...(replaces.length === 0
      ? ['replaces nothing on the machine']
      : replaces.map((what) => `with --replace, replaces ${what}`)),
    ...notes,
    ...list('packages to install from its apt sources', installs),
    ...list('new users', newUsers),
    ...list('new files', newFiles),
  ];
}

async function removeAll(context: Context, flags: RemoveFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  await onMachines(context, flags, {
    work: async (ssh, machine, onLine) => {
      const program = removing(flags.wait, flags.purge === true);
      const { exitCode, stdout, stderr } = await ssh.run(machine, program, { asRoot: true, onLine });
      if (exitCode === 127) return { removed: false };
      if (exitCode === 0) {
        const said = sayingsIn(stdout);
        const kept = said('kept');
        const volumes = said('volumes').split('\n').filter(Boolean);
        const note = /^clusteros: (.*)$/m.exec(stderr)?.[1];
        return { removed: true, volumes, ...(kept ? { kept } : {}), ...(note ? { note } : {}) };
      }
      throw new OperatorError({
        code: 'remove.failed',
        exit: 'command',
        message: 'the node was only partly removed from the cluster',
        evidence: `${stdout}\n${stderr}`.trim().split('\n').slice(-8).join('\n'),
        fix: 'fix the error above, then rerun the command to resume',
      });
    },
    say: ({ removed }) => (removed ? 'removed' : 'was not adopted'),
    text: removalsAsText,
  });
}

interface Removal {
  readonly removed: boolean;
  /** The folder with what the node knew. */
  readonly kept?: string;
  /** Folders with the volumes of its pods. */
  readonly volumes?: readonly string[];
  readonly note?: string;
}

function removalsAsText(answers: readonly Answer<Removal>[]): string {
  return grouped(
    answers.map(({ name, value: { removed, kept, volumes = [], note } }) => ({
      name,
      text: removed
        ? [
            ': removed from the cluster and restored',
            ...(kept === undefined ? [] : [`node state saved in ${kept}`]),
            ...volumes.map((folder) => `pod volumes kept in ${folder}`),
            ...(note === undefined ? [] : [note]),
          ].join('\n  ')
        : ': was not adopted; nothing to remove',
    })),
  );
}
