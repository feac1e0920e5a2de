import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { verifySigned } from '../../agent/node/release/trust.ts';
import { runCli } from '../cli/testing/run-cli.ts';
import type { Definition } from '../definition/definition.ts';
import { readHostFacts } from '../definition/host-facts.ts';
import { loadDefinition } from '../definition/load.ts';
import { makePlan } from '../definition/make-plan.ts';
import { files } from '../host.ts';
import { proofFor } from '../rollout/agent/proof.ts';
import { publicReleaseKey, releaseKeyOf, signKeyFor } from './release-key.ts';
import { sealFolder } from './seal.ts';
import { createSignKey, readPublicKey, readSignKey } from './sign-key.ts';
import { ARTIFACT, artifactFolder, manifestOf, manifestTextOf } from './testing/folder.ts';

const sha256 = manifestOf().artifacts[0]?.sha256 ?? '';

async function project(t: TestContext): Promise<{ at: (name: string) => string; definition: Definition }> {
  const folder = await artifactFolder((clean) => t.after(clean));
  assert.equal((await runCli('init', folder)).code, 0);
  const at = (name: string): string => path.join(folder, name);
  return { at, definition: await loadDefinition(at('cluster.yaml')) };
}

test('init makes a release key that git ignores, images carry, and --force keeps', async (t) => {
  const { at, definition } = await project(t);
  const text = await files.readText(at('release.pub'));
  assert.match(await files.readText(at('.gitignore')), /^release\.key$/m);
  const plan = makePlan(definition, await readHostFacts());
  assert.equal(plan.files.find((file) => file.path === '/etc/clusteros/release.pub')?.text, text);
  for (const lost of [['cluster.yaml', 'release.pub'], ['release.key']]) {
    for (const name of lost) await files.remove(at(name));
    assert.equal((await runCli('init', at('.'), '--force')).code, 0);
    assert.equal(releaseKeyOf(await loadDefinition(at('cluster.yaml'))), text);
  }
});

test("only what nodes verify needs the definition's own secret key", async (t) => {
  const { at, definition } = await project(t);
  const other = await createSignKey(at('other.key'));
  assert.deepEqual((await signKeyFor(definition, undefined, false))?.id, publicReleaseKey(definition)?.id);
  assert.deepEqual((await signKeyFor(definition, other.file, false))?.id, other.key.id);
  await assert.rejects(signKeyFor(definition, other.file, true), { code: 'sign-key.foreign' });
  await files.remove(at('release.key'));
  assert.equal(await signKeyFor(definition, undefined, false), undefined);
  await assert.rejects(signKeyFor(definition, undefined, true), { code: 'sign-key.missing' });
});

test("a bundle's serial is the time of signing, and any other's is the image's time", async (t) => {
  const { at, definition } = await project(t);
  const key = await signKeyFor(definition, undefined, true);
  t.mock.timers.enable({ apis: ['Date'], now: 2_000_000_000_000 });
  for (const [target, serial] of Object.entries({
    qcow2: manifestOf().epoch,
    upgrade: 2e9,
    'upgrade-qcow2': 2e9,
  })) {
    await sealFolder(at('.'), manifestTextOf(manifestOf({ target })), key);
    const signed = {
      sums: await files.readText(at('SHA256SUMS')),
      signature: await files.readText(at('SHA256SUMS.minisig')),
    };
    assert.equal(verifySigned(publicReleaseKey(definition), 'image', signed, sha256), serial);
  }
});

test("an agent file needs its release's signature, or an explicit --sign-key", async (t) => {
  const { at, definition } = await project(t);
  const agent = { file: at(ARTIFACT), sha256 };
  await assert.rejects(proofFor(definition, agent), { code: 'release.unsigned', exit: 'untrusted' });
  const keyless = { ...definition, release: { secret_key_file: 'release.key' } };
  assert.equal((await proofFor(keyless, agent)).signature, undefined);
  for (const input of [{ sha256 }, { ...agent, signKey: at('release.key') }])
    assert.match((await proofFor(definition, input)).signature ?? '', /\tserial:\d+\n/);
  await runCli('sign', at('.'), '--sign-key', at('release.key'));
  assert.equal((await proofFor(definition, agent)).signature, await files.readText(at('SHA256SUMS.minisig')));
  await assert.rejects(proofFor(definition, { ...agent, sha256: '0'.repeat(64) }), {
    code: 'release.damaged',
  });
});

test('keys are read as PowerShell saves them', async (t) => {
  const { at } = await project(t);
  const read = async () => [await readPublicKey(at('release.pub')), await readSignKey(at('release.key'))];
  const before = await read();
  for (const file of ['release.pub', 'release.key'].map(at))
    writeFileSync(file, `\ufeff${await files.readText(file)}`.replaceAll('\n', '\r\n'), 'utf16le');
  assert.deepEqual(await read(), before);
});
