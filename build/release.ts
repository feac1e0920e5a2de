/**
 * What a version of Cluster-OS is handed out as: the artifacts of all targets in one flat folder, as download pages have
 * it, with one list of digests and one signature for all.
 */
import * as path from 'node:path';
import { licenceTexts, NOTICES } from './agent/components.ts';
import { checksumsText } from './assemble/manifest.ts';
import { digestOf } from './cache/file-digest.ts';
import { OperatorError } from './errors.ts';
import { files, interrupted } from './host.ts';
import { assertMayFill, inTheWay } from './may-write.ts';
import { lookInto, publishFolder, withOutputFolder } from './output.ts';
import { MANIFEST, parseSums, SUMS, type Sum } from './trust/checksums.ts';
import { type ManifestView, viewManifest } from './trust/manifest-view.ts';
import type { SignKey } from './trust/minisign.ts';
import { signList } from './trust/seal.ts';
import { sbomName, sbomText } from './trust/spdx.ts';
import { isSound, verifyFolder } from './trust/verify.ts';

/** The agent alone, for machines that have a system already. */
const AGENT = 'node-agent';
const CHANGES = 'CHANGELOG.md';

interface ReleaseInput {
  /** Folders of finished artifacts. */
  readonly artifacts: readonly string[];
  /** The agent's program. */
  readonly agent: string;
  /** What is new, as {@link changesOf} finds it. */
  readonly changes: string;
  readonly signKey: SignKey | undefined;
  readonly signal: AbortSignal;
  readonly report: (detail: string) => void;
}

/**
 * Put a release together. It appears whole and verified, or not at all.
 *
 * @returns the names of its files
 * @throws OperatorError `release.damaged`; `output.*` like {@link assertMayRelease}; `disk.full`, `interrupted`
 */
export async function publishRelease(place: string, input: ReleaseInput): Promise<readonly string[]> {
  return await withOutputFolder(path.dirname(place), async (work) => {
    const made = path.join(work, path.basename(place));
    await fillRelease(made, input);
    input.report('verifying');
    const { findings } = await verifyFolder(made);
    if (!isSound(findings)) {
      const wrong = findings.filter(({ state }) => state === 'failed' || state === 'missing');
      throw new OperatorError({
        code: 'release.damaged',
        exit: 'untrusted',
        message: 'an artifact is damaged: nothing was released',
        evidence: wrong.map(({ subject, detail }) => `${subject}: ${detail}`).join('\n'),
        fix: 'remove its folder, and run the same command again',
      });
    }
    if (input.signal.aborted) throw interrupted();
    await assertMayRelease(place);
    await publishFolder(made, place, work);
    return await files.listFolder(place);
  });
}

/** @throws OperatorError `output.exists`: all that lies in a release is uploaded, so nothing else may lie there */
export async function assertMayRelease(place: string): Promise<void> {
  const intent = { what: 'the release' };
  await assertMayFill(place, intent);
  const { others } = await lookInto(place);
  if (others.length === 0) return;
  throw inTheWay(
    others.map((name) => path.join(place, name)),
    intent,
  );
}

async function fillRelease(folder: string, input: ReleaseInput): Promise<void> {
  const { signKey, signal, report } = input;
  const copy = async (from: string, name: string, mode?: number) => {
    if (signal.aborted) throw interrupted();
    report(name);
    await files.copyAtomic(from, path.join(folder, name), mode ?? 0o644);
  };
  const sums: Sum[] = [];
  const manifests: ManifestView[] = [];
  for (const artifact of input.artifacts) {
    const { listed, view } = await contentsOf(artifact);
    for (const { file, sha256 } of listed) {
      const name = file === MANIFEST ? `${path.basename(artifact)}.${MANIFEST}` : file;
      await copy(path.join(artifact, file), name);
      sums.push({ file: name, sha256 });
    }
    manifests.push(view);
  }
  await copy(input.agent, AGENT, 0o755);
  const { license, notices } = await licenceTexts();
  const texts = {
    [sbomName(AGENT)]: agentSbom(manifests, await digestOf(path.join(folder, AGENT))),
    [CHANGES]: input.changes,
    LICENSE: license,
    [NOTICES]: notices,
  };
  for (const [name, text] of Object.entries(texts)) await files.writeAtomic(path.join(folder, name), text);
  for (const file of [AGENT, ...Object.keys(texts)])
    sums.push({ file, sha256: (await digestOf(path.join(folder, file))).sha256 });
  await files.writeAtomic(path.join(folder, SUMS), checksumsText(sums));
  if (signKey !== undefined) await signList(folder, signKey, manifests);
}

async function contentsOf(artifact: string) {
  const listed = parseSums(await files.readText(path.join(artifact, SUMS)));
  const view = viewManifest(await files.readText(path.join(artifact, MANIFEST)));
  if (typeof listed === 'string' || typeof view === 'string')
    throw new Error(`a build left ${artifact} incomplete`);
  return { listed, view };
}

/** The manifests know what is inside the agent. */
function agentSbom(
  [any]: readonly ManifestView[],
  digest: { readonly sha256: string; readonly bytes: number },
) {
  if (any === undefined) throw new Error('a release without artifacts');
  return sbomText({ ...any, packages: [], components: undefined }, { file: AGENT, ...digest });
}

/**
 * The section of a changelog for a version, else the one of what is not released yet. Pure.
 *
 * @throws OperatorError `release.changes` when there is neither
 */
export function changesOf(changelog: string, version: string): string {
  const sections = changelog.split(/^(?=## )/m).slice(1);
  const titled = (title: string) => sections.find((section) => section.split('\n', 1)[0] === `## ${title}`);
  const found = titled(version) ?? titled('Unreleased');
  if (found !== undefined) return `${found.trimEnd()}\n`;
  throw new OperatorError({
    code: 'release.changes',
    message: `CHANGELOG.md has no section for version ${version}`,
    fix: `add the heading "## ${version}" or "## Unreleased", and below it what has changed`,
  });
}
