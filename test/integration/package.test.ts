// needs: images
/** The package that npm makes of this clone, installed and started by the Node of this machine. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { after, describe, test } from 'node:test';
import { packageFiles } from '../../bin/build-id.mjs';
import { cacheFolderOf } from '../../build/cache.ts';
import { run, tryRun } from '../../build/host.ts';
import { proxyFiles } from '../../build/notebooks/proxy.ts';
import { depth } from '../depth.ts';
import { cli, lastEvent, ordinaryUser, ownCache, ROOT, testImage } from '../images.ts';

const folder = fs.mkdtempSync('/var/tmp/cos-package.');
fs.chmodSync(folder, 0o755);
after(() => fs.rmSync(folder, { recursive: true, force: true }));

/** Without what npm adds for its scripts, such as the pinned Node. */
const PATH = (process.env.PATH ?? '')
  .split(':')
  .filter((place) => !place.includes('node_modules'))
  .join(':');
const usersOwn = Object.entries(process.env).filter(
  ([name]) => !/^(npm_|NODE_(TEST|COMPILE)|CLUSTEROS_STARTED)/.test(name),
);
const env = { ...Object.fromEntries(usersOwn), PATH, CLUSTEROS_CACHE: cacheFolderOf() };
const INSTALL = ['npm', 'install', '--prefer-offline', '--no-audit', '--no-fund'];
const IMAGE = ['image', '--json', '--base', 'debian-13'];
const timeoutMs = 20 * 60_000;

async function output(cwd: string, argv: readonly string[], more = {}): Promise<string> {
  fs.mkdirSync(cwd, { recursive: true });
  return (await run(argv, { cwd, env: { ...env, ...more }, timeoutMs })).stdout.trim();
}

/** Any write below a folder changes it. */
async function stateOf(top: string): Promise<string> {
  const listing = await output(folder, ['find', top, '-printf', '%p %C@\\n']);
  return createHash('sha256').update(listing).digest('hex');
}

const AS_TARBALL = depth('the tarball, installed in a project', 1);

describe('the tarball, installed in a project without install scripts', { skip: AS_TARBALL }, async () => {
  const project = path.join(folder, 'my lab');
  const modules = path.join(project, 'node_modules');
  const root = path.join(modules, 'clusteros');
  const command = path.join(modules, '.bin', 'clusteros-build');
  const tarball = await output(ROOT, ['npm', 'pack', '--silent', '--pack-destination', folder]);
  // The project's own packages fit the ranges that packages of the agent and of the builder ask for.
  for (const [name, version] of Object.entries({ thunky: '1.0.99', 'shebang-regex': '3.0.99' })) {
    fs.mkdirSync(path.join(project, name), { recursive: true });
    fs.writeFileSync(path.join(project, name, 'package.json'), JSON.stringify({ name, version }));
    fs.writeFileSync(path.join(project, name, 'index.js'), 'throw Error("not the pinned version")');
  }
  fs.writeFileSync(path.join(project, 'package.json'), '{}');
  await output(project, [...INSTALL, '--ignore-scripts', './thunky', './shebang-regex', `../${tarball}`]);
  const installed = await stateOf(modules);

  test('it has the sources with their modes, no tests, and the version of the clone', async () => {
    const listed = await output(folder, ['tar', '--list', '--file', tarball]);
    assert.deepEqual(
      listed
        .replaceAll(/^package\//gm, '')
        .split('\n')
        .sort(),
      packageFiles(),
    );
    assert.doesNotMatch(listed, /\.test\.ts$|\/testing\//m);
    const runs = (top: string) => (file: string) => fs.statSync(path.join(top, file)).mode & 0o100;
    assert.deepEqual(packageFiles().filter(runs(root)), packageFiles().filter(runs(ROOT)));
    const version = await output(project, [command, '--version']);
    assert.match(version, /^\d+\.\d+\.\d+\+[0-9a-f]{12}$/);
    assert.equal(version, await output(ROOT, cli('--version')));
  });

  test('hints name npx inside the project, and the path of the command outside it', async () => {
    const inside = await output(project, ['npx', '--offline', 'clusteros-build', 'init', 'one']);
    assert.match(inside, /^ {2}npx clusteros-build plan /m);
    const elsewhere = path.join(folder, 'elsewhere');
    const [, hint = ''] = /^ {2}(.* plan)$/m.exec(await output(elsewhere, [command, 'init'])) ?? [];
    assert.equal(hint, `'${command}' plan`);
    assert.match(await output(elsewhere, ['sh', '-c', hint]), /packages/);
  });

  test('it builds the image that the clone builds', async () => {
    const built = lastEvent(await output(path.join(folder, 'image'), [command, ...IMAGE]));
    assert.equal(built.upToDate, false);
    assert.equal(built.sha256, (await testImage('debian-13')).sha256);
  });

  test('it bundles the proxy of the notebooks as the clone does', async () => {
    const script = `const { proxyFiles } = await import('./build/notebooks/proxy.ts');
      console.log(JSON.stringify(await proxyFiles()))`;
    const argv = [process.execPath, '--import', './bin/loader.mjs', '--input-type=module', '--eval', script];
    assert.ok((await output(root, argv)) === JSON.stringify(await proxyFiles()));
  });

  test('nothing writes into the installation', async () => {
    const { exitCode, stderr } = await tryRun([command, 'schema', '--write'], { cwd: folder, env });
    assert.equal(exitCode, 2, stderr);
    assert.equal(await stateOf(modules), installed);
  });

  test('a changed source changes the version, and a missing package is named', async () => {
    const before = await output(project, [command, '--version']);
    fs.appendFileSync(path.join(root, 'build/rootfs/hooks/setup'), '\n');
    assert.notEqual(await output(project, [command, '--version']), before);
    fs.rmSync(path.join(modules, 'yaml'), { recursive: true });
    const { exitCode, stderr } = await tryRun([command, 'plan'], { cwd: folder, env });
    assert.equal(exitCode, 3);
    assert.match(stderr, /yaml: expected [\d.]+, found nothing\n {2}fix: uninstall clusteros/);
  });
});

const skip = depth('a global installation from a git URL builds and boots, as an ordinary user', 8);

test("from a git URL, an ordinary user builds the clone's image and runs a job", { skip }, async () => {
  const repository = path.join(folder, 'repository');
  for (const file of [...packageFiles(), 'package-lock.json', '.gitignore'])
    fs.cpSync(path.join(ROOT, file), path.join(repository, file));
  const git = ['git', '-c', 'user.name=test', '-c', 'user.email=test@example.org'];
  for (const words of [['init'], ['add', '.'], ['commit', '--message=test']])
    await output(repository, [...git, ...words]);
  const prefix = path.join(folder, 'prefix');
  await output(folder, [
    ...INSTALL,
    '--allow-git=all',
    '--global',
    '--prefix',
    prefix,
    `git+file://${repository}`,
  ]);
  const installed = await stateOf(prefix);
  const home = path.join(folder, 'home');
  const own = { HOME: home, CLUSTEROS_CACHE: ownCache(home), PATH: `${prefix}/bin:${PATH}` };
  const as = process.getuid?.() === 0 ? ordinaryUser(home) : (argv: readonly string[]) => argv;
  const asUser = (...words: string[]) => output(home, as(['clusteros-build', ...words]), own);
  assert.equal(await asUser('--version'), await output(ROOT, cli('--version')));
  assert.equal(lastEvent(await asUser(...IMAGE)).sha256, (await testImage('debian-13')).sha256);
  assert.match(await asUser('init'), /^ {2}clusteros-build plan$/m);
  await asUser('seed', '--format', 'iso');
  assert.match(await asUser('boot', '--run', 'srun echo job $((6 * 7))'), /^job 42$/m);
  assert.equal(await stateOf(prefix), installed);
});
