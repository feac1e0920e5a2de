import * as path from 'node:path';
import { InvalidArgumentError, Option } from 'commander';
import { count } from '../../agent/base/plural.ts';
import { checkSeed } from '../../firstboot/checks.ts';
import { readClusterKey, readJoinToken, readPublicKeys } from '../../firstboot/secrets.ts';
import { type SeedInput, seedFiles } from '../../firstboot/seed.ts';
import { hasFixedAddress } from '../../settings/netplan-devices.ts';
import { NO_LOGIN_BY_CERTIFICATE } from '../../settings/ssh-keys.ts';
import { isUneditedSeed, SEED_FORMATS, type SeedFormat, writeVolume } from '../assemble/seed/volume.ts';
import type { Definition } from '../definition/definition.ts';
import { loadDefinition } from '../definition/load.ts';
import { OperatorError } from '../errors.ts';
import { fileSystemName } from '../file-systems.ts';
import { COMMAND, pasteable, places, SUDO_COMMAND } from '../host.ts';
import { assertMayWrite, type Intent, outputFile } from '../may-write.ts';
import type { Context, Register } from './context.ts';
import { keepOutOfGit } from './out-of-git.ts';

interface SeedFlags {
  readonly format: SeedFormat;
  readonly output?: string;
  /** False for --no-key. */
  readonly key: string | boolean;
  readonly token?: string;
  readonly sshKey?: readonly string[];
  readonly hostname?: string;
  readonly expect?: number;
  readonly join?: readonly string[];
  readonly force?: boolean;
}

const OUTPUTS: Readonly<Record<SeedFormat, string>> = { iso: 'seed.iso', fat: 'seed.img' };

export const KEY_NAME = 'cluster.key';

export const SEED_INTENT: Intent = {
  what: 'the seed',
  ours: isUneditedSeed,
  onDevice: (device: string) =>
    `${COMMAND} seed --format fat --output seed.img; ${SUDO_COMMAND} flash ${device} seed.img`,
};

export const registerSeed: Register = (program, context) => {
  program
    .command('seed')
    .description('create a seed: a volume with the cluster key, settings and SSH keys')
    .addOption(
      new Option('--format <format>', 'volume format; a fat seed can be edited later')
        .choices(SEED_FORMATS)
        .default('iso'),
    )
    .option('--output <file>', `the volume (default: ${OUTPUTS.iso}, or ${OUTPUTS.fat} for fat)`)
    .addOption(
      new Option('--key <file>', 'the cluster key').default(true, `${KEY_NAME} next to the definition`),
    )
    .option('--no-key', 'omit the key; machines wait for one')
    .option('--token <file>', 'an enrolment token (node-agent token create) instead of the key')
    .option(
      '--ssh-key <file...>',
      'files with public SSH keys that may log in, in addition to the definition',
    )
    .option('--hostname <name>', 'host name, for a single machine; by default, each machine chooses its own')
    .option(
      '--expect <n>',
      'number of machines; the cluster forms when a majority have found each other',
      wholeNumber,
    )
    .option('--join <host...>', 'machines to join through, in addition to those on the LAN')
    .option('--force', 'replace an edited seed or another file; a key is never replaced')
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} seed --ssh-key ~/.ssh/id_ed25519.pub
  ${COMMAND} seed --format fat --expect 3 --join 192.168.1.10
  ${COMMAND} seed --token token.txt --output more-machines.iso
`,
    )
    .action((flags: SeedFlags) => seed(context, flags));
};

async function seed(context: Context, flags: SeedFlags): Promise<void> {
  const definition = await loadDefinition(context.globals().definition);
  const input = await seedInput(definition, flags, context.note);
  const output = outputFile(flags.output ?? OUTPUTS[flags.format], SEED_INTENT.what);
  await assertMayWrite(output, { ...SEED_INTENT, force: flags.force === true });
  await writeVolume(seedFiles(input), flags.format, output, context.signal);
  await warnOfModes(context, output, input);
  if (input.clusterKey ?? input.joinToken) await keepOutOfGit(output, 'the seed', context.note);
  if (flags.token !== undefined) await keepOutOfGit(flags.token, 'the token', context.note);
  if (input.authorizedKeys.length === 0) {
    context.note('clusteros: this seed has no SSH key, so nobody can log in; add one with --ssh-key');
  }
  const { clusterName, hostname, authorizedKeys, expect, join } = input;
  const document = {
    file: output,
    format: flags.format,
    cluster: clusterName,
    hostname: hostname ?? null,
    sshKeys: authorizedKeys.length,
    clusterKey: input.clusterKey !== undefined,
    token: input.joinToken !== undefined,
    expect: expect ?? null,
    join,
  };
  context.answer(document, () => resultAsText(output, input));
}

/** The seed holds the key; where its mode is not stored, every user of this machine can read it. */
async function warnOfModes(context: Context, output: string, input: SeedInput): Promise<void> {
  if (input.clusterKey === undefined && input.joinToken === undefined) return;
  const folder = path.dirname(output);
  if (await places.keepsModes(folder)) return;
  const kind = fileSystemName(await places.fileSystemOf(folder));
  context.note(
    `clusteros: ${output} is on ${kind}, which does not store permissions: every user of this machine can read the key in it`,
  );
}

/**
 * The seed of a definition with the flags over it.
 *
 * @throws OperatorError `seed.invalid` with every mistake; `key.*`
 */
export async function seedInput(
  definition: Definition,
  flags: Partial<SeedFlags> & Pick<SeedFlags, 'key'>,
  note: (line: string) => void = () => undefined,
): Promise<SeedInput> {
  const fromFiles = await Promise.all(
    (flags.sshKey ?? []).map(async (file) => ({ file, ...(await readPublicKeys(file)) })),
  );
  const input: SeedInput = {
    clusterName: definition.name,
    hostname: flags.hostname ?? definition.seed.hostname,
    user: definition.seed.user,
    authorizedKeys: [
      ...new Set([...definition.seed.ssh_authorized_keys, ...fromFiles.flatMap(({ keys }) => keys)]),
    ],
    timezone: definition.seed.timezone,
    network: definition.seed.network,
    ...(await membership(definition, flags)),
    expect: flags.expect ?? definition.node.consensus.expect,
    join: [...new Set([...definition.node.discovery.join, ...(flags.join ?? [])])],
  };
  const inFiles = fromFiles.flatMap(({ file, mistakes }) =>
    mistakes.map(({ line, text }) => `${file}:${line}: ${text}`),
  );
  assertSeed(input, inFiles);
  for (const { file, certificates } of fromFiles)
    for (const line of certificates) note(`clusteros: ignored ${file}:${line}: ${NO_LOGIN_BY_CERTIFICATE}`);
  return input;
}

/** What makes a machine a member: the key, or a token that gets it there. */
export async function membership(
  definition: Pick<Definition, 'origin'>,
  { key, token }: Pick<SeedFlags, 'key' | 'token'>,
): Promise<Pick<SeedInput, 'clusterKey' | 'joinToken'>> {
  if (token === undefined) {
    return { clusterKey: key === false ? undefined : await readClusterKey(keyFile(definition, key)) };
  }
  if (typeof key !== 'string') return { joinToken: await readJoinToken(path.resolve(token)) };
  throw new OperatorError({
    code: 'seed.invalid',
    message: 'a seed holds a key or a token, not both',
    fix: 'omit --key or --token',
  });
}

/**
 * @param inFiles what is wrong with the files that the flags name
 * @throws OperatorError `seed.invalid` with every mistake
 */
export function assertSeed(input: SeedInput, inFiles: readonly string[] = []): void {
  const mistakes = [...inFiles, ...checkSeed(input)];
  if (mistakes.length === 0) return;
  throw new OperatorError({
    code: 'seed.invalid',
    message: `${count(mistakes.length, 'error')} in the seed settings`,
    evidence: mistakes.join('\n'),
    fix: `correct the flag or the definition (see: ${COMMAND} seed --help)`,
  });
}

/** The key that belongs to a definition. */
export function keyFile(definition: Pick<Definition, 'origin'>, flag: string | boolean): string {
  if (typeof flag === 'string') return path.resolve(flag);
  const beside = definition.origin.startsWith('the ') ? '.' : path.dirname(definition.origin);
  return path.resolve(beside, KEY_NAME);
}

export function wholeNumber(text: string): number {
  if (/^[1-9]\d{0,5}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('expected a whole number above 0.');
}

function resultAsText(output: string, input: SeedInput): string {
  const file = path.relative(process.cwd(), output) || output;
  const many = hasFixedAddress(input.network)
    ? 'one machine (it sets a static address)'
    : 'any number of machines';
  const whose = input.hostname ? `for the machine ${input.hostname}` : `for ${many}`;
  return [
    `wrote ${file}: seed for cluster ${input.clusterName}, ${whose}`,
    ...(input.clusterKey ? ['It contains the cluster key: keep it secret.'] : []),
    ...(input.joinToken ? ['It contains an enrolment token, and stops working when the token expires.'] : []),
    '',
    'Attach it as a second drive; machines find it by its label CIDATA:',
    `  QEMU     ${pasteable(['-drive', `file=${file.replaceAll(',', ',,')},format=raw,if=virtio,readonly=on`])}`,
    `  libvirt  virt-install ... ${pasteable(['--disk', `path=${output},readonly=on`])}`,
    `  metal    ${SUDO_COMMAND} flash DEVICE ${pasteable([file])}       onto a second stick`,
  ].join('\n');
}
