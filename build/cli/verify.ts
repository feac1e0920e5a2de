import * as path from 'node:path';
import { InvalidArgumentError } from 'commander';
import { openCache } from '../cache.ts';
import { readHostFacts } from '../definition/host-facts.ts';
import { loadDefinition } from '../definition/load.ts';
import { makePlan } from '../definition/make-plan.ts';
import { engineNamed } from '../engines.ts';
import { type ExitName, OperatorError } from '../errors.ts';
import { COMMAND, files, thisMachine } from '../host.ts';
import { buildImage } from '../pipeline.ts';
import { MANIFEST } from '../trust/checksums.ts';
import { type ManifestView, viewManifest } from '../trust/manifest-view.ts';
import { rebuildFindings } from '../trust/rebuild.ts';
import { readPublicKey } from '../trust/sign-key.ts';
import { type Finding, folderOf, isSound, verifyFolder } from '../trust/verify.ts';
import type { Context, Register } from './context.ts';
import { BUILD_STOP_MS } from './interrupt.ts';

interface VerifyFlags {
  readonly key?: string;
  readonly newerThan?: number;
  readonly rebuild?: boolean;
  readonly mirror?: string;
  /** False for --no-cache. */
  readonly cache: boolean;
}

export const registerVerify: Register = (program, context) => {
  program
    .command('verify <artifact>')
    .description('verify an artifact or a folder of artifacts: digests, signature, manifest, SBOM')
    .option('--key <file>', 'require a valid signature by this public key: a file, or the base64 string')
    .option(
      '--newer-than <time>',
      'with --key: require a signature newer than this time, such as 2026-01-31',
      timeOf,
    )
    .option('--rebuild', 'rebuild it from the definition and compare every byte')
    .option('--mirror <url>', 'with --rebuild: the package mirror')
    .option('--no-cache', 'with --rebuild: ignore cached results; takes minutes')
    .addHelpText(
      'after',
      `
Examples:
  ${COMMAND} verify dist/clusteros-debian-13-amd64 --key release.pub
  ${COMMAND} verify clusteros-debian-13-amd64.qcow2 --rebuild --definition cluster.yaml

Without --key, verify detects damage but not tampering: anyone who can change an artifact can change its digests too.

Exit codes: 0 intact; 8 damaged, replaced, not signed by the key, or different when rebuilt; 3 the artifact or a part
of it is missing; 2 the key or the command line is wrong; 5 a file could not be read.
`,
    )
    .action((artifact: string, flags: VerifyFlags) => verify(context, artifact, flags));
};

async function verify(context: Context, named: string, flags: VerifyFlags): Promise<void> {
  if (flags.rebuild) context.stopWithin(BUILD_STOP_MS);
  const key = flags.key === undefined ? undefined : await readPublicKey(flags.key);
  if (flags.newerThan !== undefined && key === undefined) {
    throw new OperatorError({
      code: 'usage',
      message: '--newer-than requires --key: only a signed timestamp can be trusted',
      fix: "add the signer's public key: --key release.pub",
    });
  }
  const { folder, file } = await folderOf(named);
  const { findings, manifests } = await verifyFolder(folder, { file, key, newerThan: flags.newerThan });
  const all: Finding[] = [...findings];
  // Do not spend minutes on rebuilding a damaged artifact.
  if (flags.rebuild && isSound(findings))
    all.push(...(await rebuild(context, theOne(manifests, file), flags)));
  const sound = isSound(all);
  context.answer({ ok: sound, folder, findings: all }, () =>
    [...all.map(findingLine), '', sound ? verdict(all) : `${folder} FAILED verification.`].join('\n'),
  );
  if (!sound) context.exitWith(exitFor(all));
}

/** @throws OperatorError `verify.several` for a release, unless a file of it was named */
function theOne(manifests: readonly ManifestView[], named: string | undefined): ManifestView {
  const fitting = manifests.filter(({ artifacts }) => artifacts.some(({ file }) => file === named));
  const [one, another] = fitting.length === 0 ? manifests : fitting;
  if (one !== undefined && another === undefined) return one;
  throw new OperatorError({
    code: 'verify.several',
    message: '--rebuild takes one artifact, but a release has several',
    fix: 'pass one image file from the folder',
  });
}

/** Rebuild it in a temporary folder and compare. @throws OperatorError `verify.definition` and a build's own */
async function rebuild(context: Context, manifest: ManifestView, flags: VerifyFlags): Promise<Finding[]> {
  const [definition, host] = await Promise.all([
    loadDefinition(context.globals().definition),
    readHostFacts(),
  ]);
  if (definition.name !== manifest.name) {
    throw new OperatorError({
      code: 'verify.definition',
      message:
        `the artifact was built from a definition named ${manifest.name}, but ${definition.origin} is named ` +
        `${definition.name}`,
      fix: 'pass the definition that it was built from: --definition FILE',
    });
  }
  const target = typeof manifest.target === 'string' ? manifest.target : undefined;
  const facts = { ...host, sourceDateEpoch: String(manifest.epoch) };
  const plan = makePlan(definition, facts, { target, base: manifest.base.name, mirror: flags.mirror });
  const output = await files.makeWorkFolder(thisMachine.tmpdir(), 'clusteros-verify');
  try {
    const cache = await openCache(flags.cache ? undefined : path.join(output, 'cache'));
    const engine = engineNamed(typeof manifest.engine === 'string' ? manifest.engine : 'direct');
    const { signal } = context;
    const built = await context.showSteps((progress) =>
      buildImage(plan, { cache, output, signal, engine, progress }),
    );
    const again = viewManifest(await files.readText(path.join(built.folder, MANIFEST)));
    if (typeof again === 'string') throw new Error(`the rebuilt manifest is invalid: ${again}`);
    return rebuildFindings(manifest, again);
  } finally {
    await files.remove(output);
  }
}

/** A day, a time, or seconds since 1970, in seconds. */
function timeOf(text: string): number {
  const plain = /^\d{9,11}$/.test(text) ? Number(text) : undefined;
  const iso = /^\d{4}-\d{2}-\d{2}(T\d{2}:\d{2}(:\d{2})?Z)?$/.test(text)
    ? Date.parse(text) / 1000
    : Number.NaN;
  const seconds = plain ?? iso;
  if (Number.isFinite(seconds)) return seconds;
  throw new InvalidArgumentError(
    'expected a date or time in UTC, such as 2026-01-31 or 2026-01-31T12:00:00Z.',
  );
}

/** One line of the report. */
export function findingLine({ state, check, subject, detail }: Finding): string {
  const mark = { ok: 'ok     ', failed: 'FAILED ', missing: 'MISSING', skipped: '-      ' }[state];
  return `${mark}  ${check.padEnd(9)}  ${subject}: ${detail}`;
}

function verdict(findings: readonly Finding[]): string {
  const signed = findings.some(({ check, state }) => check === 'signature' && state === 'ok');
  return signed ? 'Intact, and signed by the given key.' : 'Intact. No signature was checked.';
}

/** Parts that are not there can be fetched; what is damaged, forged or not signed as asked cannot be trusted. */
function exitFor(findings: readonly Finding[]): ExitName {
  const untrusted = findings.some(
    ({ check, state }) => state === 'failed' || (check === 'signature' && state === 'missing'),
  );
  return untrusted ? 'untrusted' : 'missing';
}
