import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { artifactFiles, artifactKey, makeArtifact } from './artifact.ts';
import { call, EPOCH, freshFolder, needs, output } from './assemble/testing/images.ts';
import { openCache } from './cache.ts';
import type { Plan } from './definition/plan.ts';
import { findLargeFiles } from './large-files.ts';
import { silentProgress } from './progress.ts';
import { planOf } from './rootfs/testing/archive.ts';
import { isSound, verifyFolder } from './trust/verify.ts';

const STATUS = 'Package: dbus\nStatus: install ok installed\nArchitecture: amd64\nVersion: 1\n';

/** An image of a small tree for containers. @returns its folder, and its paths as tar lists them */
async function imageOf(t: TestContext, plan: Plan) {
  const work = freshFolder(t);
  const root = path.join(work, 'root', 'var', 'lib', 'dpkg');
  await fs.mkdir(root, { recursive: true });
  await fs.writeFile(path.join(root, 'status'), STATUS);
  const tar = path.join(work, 'packages.tar');
  output(['tar', '--create', '--format=pax', '--file', tar, '--directory', path.join(work, 'root'), '.']);
  await fs.writeFile(path.join(work, 'agent'), 'the agent');
  const signal = new AbortController().signal;
  const cache = await openCache(path.join(work, 'cache'));
  const parts = {
    packages: {
      key: 'k'.repeat(64),
      tar,
      archive: { date: EPOCH, releases: [] },
      epoch: EPOCH,
      cached: false,
    },
    agent: {
      file: path.join(work, 'agent'),
      sha256: '0'.repeat(64),
      version: '1',
      components: [{ name: 'zod', version: '1.0.0', license: 'MIT', purl: 'pkg:npm/zod@1.0.0' }],
      cached: false,
    },
    largeFiles: await findLargeFiles(plan.largeFiles, { cache, signal, progress: silentProgress }),
  };
  const made = await makeArtifact(plan, {
    ...parts,
    key: 'a key',
    work,
    signal,
    report: () => undefined,
    engine: 'direct',
    signKey: undefined,
  });
  const { findings } = await verifyFolder(made.folder);
  assert.ok(isSound(findings), JSON.stringify(findings));
  const image = path.join(work, 'image');
  await fs.mkdir(image);
  output(['tar', '-xf', path.join(made.folder, made.file), '-C', image]);
  const [layer] = JSON.parse(readFileSync(path.join(image, 'manifest.json'), 'utf8'))[0].Layers;
  const { stdout } = call(['tar', '-tvf', path.join(image, layer)]);
  return {
    folder: made.folder,
    parts,
    content: stdout,
    sbom: readFileSync(path.join(made.folder, `${made.file}.spdx.json`), 'utf8'),
  };
}

const MIRROR = 'http://archive.example/debian';
const NOTHING = { target: 'docker', layers: [], files: [], links: [], units: [], removes: [] } as const;

test(
  'an image has the licences, and its bill of materials lists the content of the agent',
  needs('tar'),
  async (t) => {
    const plan = planOf(MIRROR, NOTHING);
    const { folder, content, sbom } = await imageOf(t, plan);
    assert.deepEqual(
      readdirSync(folder).sort(),
      artifactFiles(plan)
        .filter((name) => !name.endsWith('.minisig'))
        .sort(),
    );
    assert.match(sbom, /pkg:npm\/zod@/);
    assert.match(content, /usr\/share\/doc\/clusteros\/LICENSE\n[\s\S]*clusteros\/THIRD-PARTY-NOTICES\.txt/);
  },
);

test('an image has the k3s and the images that the definition names', needs('tar'), async (t) => {
  const folder = freshFolder(t);
  const file = async (name: string, text: string) => {
    await fs.writeFile(path.join(folder, name), text);
    return { file: path.join(folder, name), sha256: createHash('sha256').update(text).digest('hex') };
  };
  const [binary, system, app] = [
    await file('k3s-of-ours', 'a program'),
    await file('system.tar.zst', 'images'),
    await file('app.tar', 'one more'),
  ];
  const input = {
    layers: { k3s: true },
    k3s: {
      binary: binary.file,
      images: system.file,
      sha256: { binary: binary.sha256, images: system.sha256 },
    },
    images: [app.file],
  };
  // Without layers: this tree has none of the programs that they run.
  const plan = planOf(MIRROR, { target: 'docker', layers: [], units: [], removes: [] }, input);
  const made = await imageOf(t, plan);
  for (const line of [
    /^-rwxr-xr-x \S+ +9 .* usr\/lib\/clusteros\/k3s\/k3s$/m,
    /^-rw-r--r-- \S+ +6 .* usr\/lib\/clusteros\/k3s\/images\/system\.tar\.zst$/m,
    /^-rw-r--r-- \S+ +8 .* usr\/lib\/clusteros\/k3s\/images\/app\.tar$/m,
    /usr\/lib\/clusteros\/k3s\/version\.json$/m,
    /usr\/local\/bin\/kubectl -> \/usr\/lib\/clusteros\/k3s\/k3s$/m,
  ])
    assert.match(made.content, line);
  assert.match(made.sbom, /"name": "k3s",[\s\S]*pkg:golang\/github\.com\/k3s-io\/k3s@v[\s\S]*"Apache-2\.0"/);
  assert.ok(made.sbom.includes(binary.sha256));
  const [first, ...others] = made.parts.largeFiles;
  assert.ok(first);
  const other = { ...made.parts, largeFiles: [{ ...first, sha256: app.sha256 }, ...others] };
  assert.notEqual(await artifactKey(plan, other), await artifactKey(plan, made.parts));
});

test('a tree that lacks the programs of its layers becomes no image', needs('tar'), async (t) => {
  await assert.rejects(imageOf(t, planOf(MIRROR, { target: 'docker' })), {
    code: 'image.broken',
    evidence: /runs \/bin\/sh, which is not in the image\n[\s\S]*\nand \d+ more$/,
  });
});
