/** Machines give up their system for the image. */
import * as path from 'node:path';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { printable } from '../../agent/base/terminal/table.ts';
import { parseDuration } from '../../agent/interface/api/since.ts';
import { KEPT } from '../../agent/node/installer/screens.ts';
import { loadDefinition } from '../definition/load.ts';
import { OperatorError } from '../errors.ts';
import { notADisc, readDisc } from '../rollout/install/disc.ts';
import { type Installed, install } from '../rollout/install/install.ts';
import { untilOneIsDown } from '../rollout/install/one-down.ts';
import { sendLabels } from '../rollout/labels.ts';
import { grouped } from '../rollout/outputs.ts';
import type { SentFile } from '../rollout/ssh.ts';
import { readPublicKey } from '../trust/sign-key.ts';
import { folderOf, isSound, verifyFolder } from '../trust/verify.ts';
import type { Context } from './context.ts';
import { onMachines, overMachines } from './rollout-each.ts';
import { FINISH_MS, type SeedFlags, withMembership } from './rollout-offers.ts';
import { seedInput } from './seed.ts';
import { findingLine } from './verify.ts';

interface InstallFlags extends SeedFlags {
  readonly check?: true;
  readonly reinstall?: true;
  readonly takeOver?: true;
  readonly sshKey?: readonly string[];
  readonly signedBy?: string;
  /** Seconds. */
  readonly wait: number;
}

export function addInstall(family: Command, context: Context): void {
  withMembership(overMachines(family.command('install')))
    .description('install the image on machines through kexec, erasing one disk on each')
    .argument('<image>', 'an image built with --target iso')
    .option('--check', 'show which disk would be erased, without changing anything')
    .option('--reinstall', 'also erase nodes that run another image or belong to another cluster')
    .addOption(
      new Option('--take-over', 'keep the node and /home of a disk with one root; erase nothing').conflicts(
        'reinstall',
      ),
    )
    .option('--ssh-key <file...>', 'additional public SSH keys that may log in')
    .option(
      '--signed-by <file>',
      'require a valid signature of the image by this public key (default: the release key)',
    )
    .addOption(
      new Option('--wait <time>', 'how long to wait for a machine that makes no progress')
        .argParser(seconds)
        .default(900, '15m'),
    )
    .action((image: string, flags: InstallFlags, command: Command) => {
      // These machines are a running cluster, which needs its quorum.
      const oneByOne =
        flags.takeOver && !flags.check && command.getOptionValueSource('parallel') === 'default';
      return installAll(context, image, oneByOne ? { ...flags, parallel: 1 } : flags);
    });
}

function seconds(text: string): number {
  const found = parseDuration(text);
  if (found !== undefined) return found;
  throw new InvalidArgumentError('expected a time such as 90s, 30m or 2h.');
}

async function installAll(context: Context, image: string, flags: InstallFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  const definition = await loadDefinition(context.globals().definition);
  const options = {
    seed: await seedInput(definition, flags.takeOver ? { ...flags, key: false } : flags, context.note),
    disc: await readDisc(await verified(image, flags.signedBy ?? definition.release.public_key)),
    meshRange: definition.node.mesh.range,
    reinstall: flags.reinstall === true,
    takeOver: flags.takeOver === true,
    onlyCheck: flags.check === true,
    waitMs: flags.wait * 1000,
    signal: context.signal,
  };
  const guarded = options.takeOver ? untilOneIsDown() : undefined;
  await onMachines(context, flags, {
    work: async (ssh, machine, report) => {
      const work = (): Promise<Installed> => install(ssh, machine, options, report);
      const done = await (guarded?.(machine.name, work) ?? work());
      if (!options.onlyCheck && done.outcome !== 'checked')
        await sendLabels(ssh, { ...machine, user: done.user });
      return done;
    },
    say: ({ outcome }) => outcome,
    text: (answers) =>
      grouped(answers.map(({ name, value }) => ({ name, text: `: ${linesOf(value).join('\n  ')}` }))),
  });
}

/** With the digest of its manifest, which each machine checks again. @throws OperatorError `install.*`, `verify.missing` */
async function verified(image: string, signer: string | undefined): Promise<SentFile> {
  const { folder, file } = await folderOf(image);
  const key = signer === undefined ? undefined : await readPublicKey(signer);
  const { findings, manifests } = await verifyFolder(folder, { file, key });
  if (!isSound(findings))
    throw new OperatorError({
      code: 'install.untrusted',
      exit: 'untrusted',
      message: `refusing to install ${image}: it could not be verified`,
      evidence: findings
        .filter(({ state }) => state === 'failed' || state === 'missing')
        .map(findingLine)
        .join('\n'),
      fix: 'rebuild it, or download its whole folder again',
    });
  const artifact = manifests.flatMap(({ artifacts }) => artifacts).find((each) => each.file === file);
  if (artifact === undefined) throw notADisc(image);
  return { path: path.resolve(image), sha256: artifact.sha256, bytes: artifact.bytes };
}

function linesOf(result: Installed): string[] {
  if (result.outcome === 'checked')
    return [
      `would install to ${result.disk}`,
      ...(result.takesOver ? [`keeps ${KEPT}`] : []),
      ...result.erases.map((what) => `erases ${printable(what)}`),
      ...(result.leased ? ["the node will use DHCP: reserve the machine's address on the DHCP server"] : []),
    ];
  const words = {
    installed: 'installed',
    unchanged: 'already installed from this image',
    installing: 'running the installer',
  };
  return [`${words[result.outcome]}; inventory user: ${result.user}`];
}
