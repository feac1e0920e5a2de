/** Stored data opens whole: the files of each release in README.md here. Its clusters: integration/stored.test.ts. */
import assert from 'node:assert/strict';
import { copyFileSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { settingsSchema } from '../../agent/base/config/settings.ts';
import { readFacts } from '../../agent/node/status/facts.ts';
import { infoOf } from '../../agent/node/status/info.ts';
import { makeSandbox } from '../../agent/testing/sandbox.ts';
import { isUneditedSeed } from '../../build/assemble/seed/volume.ts';
import { readHostFacts } from '../../build/definition/host-facts.ts';
import { loadDefinition } from '../../build/definition/load.ts';
import { makePlan, warningsOf } from '../../build/definition/make-plan.ts';
import { isFirstCompose } from '../../build/docker/first-compose.ts';
import { run, tryRun } from '../../build/host.ts';
import { checkInventory } from '../../build/rollout/inventory.ts';
import { publicKeyOf } from '../../build/trust/minisign.ts';
import { readPublicKey, readSignKey } from '../../build/trust/sign-key.ts';
import { smallestDisk } from '../../image-layers/base/state.ts';
import { cli } from '../images.ts';
import { RELEASES, unpacked } from './stored.ts';

const host = await readHostFacts();

test('both formats of stored data have their fixtures', () => {
  assert.ok(['a539aac', 'e3b34e43'].every((commit) => RELEASES.includes(commit)));
});

for (const commit of RELEASES) {
  test(`the definitions and inventories of ${commit} are taken`, async (t) => {
    const { at } = await unpacked(t, commit);
    const files = globSync([at('examples/*.yaml'), at('project/cluster.yaml')]);
    assert.ok(files.length >= 4);
    for (const file of files) {
      if (file.endsWith('machines.yaml'))
        assert.equal(checkInventory(readFileSync(file)).mistakes, undefined);
      else assert.ok(makePlan(await loadDefinition(file), host).packages.length > 0, file);
    }
  });

  test(`a node takes all that a seed of ${commit} holds`, async (t) => {
    const { at, text } = await unpacked(t, commit);
    const { paths } = makeSandbox(t);
    mkdirSync(paths.seed, { recursive: true });
    await run(['mcopy', '-s', '-i', at('project/seed.img'), '::*', paths.seed]);
    const { seed, settings } = await readFacts(paths, {}, { mayCreateIdentity: true });
    assert.deepEqual(
      seed.filter(({ outcome }) => outcome === 'refused'),
      [],
    );
    assert.equal(settings.settings.cluster.name, 'project');
    assert.equal(
      readFileSync(`${paths.state}/cluster.key`, 'utf8').trim(),
      text('project/cluster.key').trim(),
    );
  });

  test(`manifest, bill of materials and signature of ${commit} are verified, and its key signs`, async (t) => {
    const { at } = await unpacked(t, commit);
    const { stdout } = await tryRun(
      cli('verify', '--json', at('artifact'), '--key', at('project/release.pub')),
    );
    const { findings } = JSON.parse(stdout);
    // The image itself is too large to keep.
    const others = findings.filter(
      ({ subject, state }) => !(subject.endsWith('.tar') && state === 'missing'),
    );
    assert.deepEqual(
      others.filter(({ state }) => state !== 'ok'),
      [],
    );
    const kinds = (of) => [...new Set(of.map(({ check }) => check))].sort();
    assert.deepEqual(kinds(others), ['digest', 'sbom', 'signature']);
    // The manifest was read: it names the image.
    assert.deepEqual(kinds(findings.filter((each) => !others.includes(each))), ['digest', 'manifest']);
    const key = await readSignKey(at('project/release.key'));
    assert.deepEqual(publicKeyOf(key), await readPublicKey(at('project/release.pub')));
  });

  test(`unedited seeds and compose files of ${commit} are replaced without --force`, async (t) => {
    const { at, text } = await unpacked(t, commit);
    const options = { cwd: at('project'), env: { XDG_STATE_HOME: at('state') } };
    for (const format of ['fat', 'iso']) await run(cli('seed', '--format', format), options);
    await run(cli('cluster', 'compose', '--nodes', '3'), options);
    assert.match(text('project/compose.yaml'), /node3/);
  });
}

test('edited seeds and compose files of a539aac are not taken for ours', async (t) => {
  const { at, text } = await unpacked(t, 'a539aac');
  const [fat, iso, own] = [at('project/seed.img'), at('project/seed.iso'), at('project/cluster.yaml')];
  for (const name of ['::user-data', '::notes.txt', '::clusteros/notes.txt']) {
    copyFileSync(fat, at('edited.img'));
    await run(['mcopy', '-o', '-i', at('edited.img'), own, name]);
    assert.equal(await isUneditedSeed(readFileSync(at('edited.img'))), false, name);
  }
  await run(['xorriso', '-dev', iso, '-map', own, '/user-data']);
  assert.equal(await isUneditedSeed(readFileSync(iso)), false);
  const compose = text('project/compose.yaml');
  const edits = [
    ['tty: true', 'tty: true\n    restart: always'],
    ['services:', '# mine\nservices:'],
    ['- KILL', '- BPF'],
    ['NODE_NAME: node2', 'NODE_NAME: big'],
  ];
  for (const [from, to] of edits)
    assert.equal(isFirstCompose(Buffer.from(compose.replace(from, to))), false, to);
});

test('what a539aac took in a definition is taken: a small disk, /lib, dhcp4: yes', async (t) => {
  const { put } = makeSandbox(t);
  const definition = await loadDefinition(
    put(
      'cluster.yaml',
      `disk: {size: 4GiB}
files: [{path: /lib/udev/rules.d/70-lab.rules, text: a}, {path: /sbin/lab, text: b}, {path: /library/c, text: c}]
seed: {network: {version: 2, ethernets: {eno1: {dhcp4: yes}}}}
`,
    ),
  );
  const plan = makePlan(definition, host);
  assert.deepEqual(warningsOf(definition), [
    'disk.size is raised from 4GiB to 7.1 GiB: two roots of 3GiB, and 1 GiB for the state',
  ]);
  assert.equal(plan.diskBytes, smallestDisk(plan.rootBytes));
  assert.deepEqual(
    definition.files.map(({ path }) => path),
    ['/usr/lib/udev/rules.d/70-lab.rules', '/usr/sbin/lab', '/library/c'],
  );
  assert.equal(definition.seed.network.ethernets.eno1.dhcp4, true);
});

test('info has the grace and the lease in effect, as a539aac had them', () => {
  const spans = (set, timers) => {
    const { consensus, roles } = infoOf('a', undefined, settingsSchema.parse(set), {}, timers).settings;
    return [consensus.grace, roles.lease];
  };
  assert.deepEqual(spans({}), [60, 10]);
  assert.deepEqual(spans({ consensus: { timers: 'slow', grace: 7 }, roles: { lease: 12 } }), [7, 30]);
  assert.deepEqual(spans({}, { graceSeconds: 300, leaseSeconds: 60 }), [300, 60]);
});
