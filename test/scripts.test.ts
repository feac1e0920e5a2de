/** shellcheck, ruff and systemd-analyze over every script and unit that is not part of a test. A missing linter fails. */
import assert from 'node:assert/strict';
import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Diagnostic, PositionEncoding, Workspace } from '@astral-sh/ruff-wasm-nodejs';
import { parse } from 'yaml';
import { sourceFiles } from '../build/host.ts';
import { ALL_LAYERS } from '../image-layers/layers.ts';
import { longScriptsIn } from './literals.ts';

interface Rules {
  readonly shellcheck: readonly { readonly codes: readonly string[]; readonly files: readonly string[] }[];
  readonly ruff: object;
  readonly systemd: readonly { readonly pattern: string }[];
}

/** Texts by their paths. */
type Texts = ReadonlyMap<string, string>;

const ROOT = path.join(import.meta.dirname, '..');
const textOf = (file: string): string => readFileSync(path.join(ROOT, file), 'utf8');
const RULES: Rules = parse(textOf('test/linters.yaml'));
const FOLDERS = [
  '.ci',
  'agent',
  'bench',
  'bin',
  'build',
  'firstboot',
  'image-layers',
  'packer',
  'qemu',
  'settings',
];
const SOURCES: Texts = new Map(
  FOLDERS.flatMap((folder) =>
    sourceFiles.namesBelow(path.join(ROOT, folder)).map((name) => `${folder}/${name}`),
  )
    .concat(globSync('pulumi/{,example/}*.{ts,sh,py}', { cwd: ROOT }))
    .filter((file) => !/\.test\.ts$|\/(testing|testdata|goldens)\//.test(file))
    .map((file) => [file, textOf(file)]),
);

function sourcesLike(name: RegExp, firstLine: RegExp): [file: string, text: string][] {
  return [...SOURCES].filter(([file, text]) => name.test(file) || firstLine.test(text));
}

test('shellcheck accepts every shell script', () => {
  const scripts = sourcesLike(/\.sh$/, /^#!.*\b(ba)?sh\b/).map(([file]) => file);
  for (const known of ['build/rollout/scripts/offer.sh', 'image-layers/mesh/files/usr/local/bin/serf'])
    assert.ok(scripts.includes(known), known);
  assert.deepEqual(
    RULES.shellcheck.flatMap(({ files }) => files).filter((file) => !scripts.includes(file)),
    [],
  );
  assert.deepEqual(shellcheck(scripts), []);
});

test('shellcheck refuses a broken script', () => {
  assert.match(shellcheck(['-'], '#!/bin/sh\nrm $1\n').join(), /SC2086/);
  assert.match(shellcheck(['-'], '#!/bin/sh\nif true; then :\n').join(), /SC1046/);
});

test('ruff accepts every Python file', () => {
  const programs = sourcesLike(/\.py$/, /^#!.*python/);
  assert.ok(programs.some(([file]) => file.endsWith('/jupyterhub_config.py')));
  assert.deepEqual(ruff(new Map(programs)), []);
});

test('ruff refuses a broken program', () => {
  assert.match(ruff(new Map([['a.py', 'print(missing)\n']])).join(), /F821/);
  assert.match(ruff(new Map([['a.py', 'def broken(:\n']])).join(), /syntax/);
});

test('systemd accepts every unit and drop-in of a node', (t) => {
  const files = ALL_LAYERS.flatMap((layer) => layer.files);
  assert.deepEqual(verify(t, unitsOf(files.map((file) => [file.path, file.text]))), []);
});

test('systemd accepts every unit and drop-in of the installer', (t) => {
  const files = [...SOURCES].filter(([file]) => /^(image-layers\/live|build)\//.test(file));
  const units = unitsOf(files);
  assert.ok(
    units.has('clusteros-installer.service') && units.has('clusteros-installer.service.d/kexec.conf'),
  );
  assert.deepEqual(verify(t, units), []);
});

test('systemd refuses a broken unit, template or drop-in', (t) => {
  const service = '[Service]\nExecStart=/bin/true\n';
  const cases = [
    ['a.service', `${service}Restrat=always\n`, /a\.service.*Restrat/],
    ['b.service', '[Service]\nType=simple\n', /b\.service.*no ExecStart/],
    ['c@.service', `${service}Restart=often\n`, /often/],
    ['d.service.d/own.conf', '[Service]\nOfUnit=1\n', /OfUnit/],
    ['e-.service.d/own.conf', '[Service]\nOfPrefix=1\n', /OfPrefix/],
    ['f.slice.d/own.conf', '[Slice]\nCPUWeight=much\n', /much/],
    ['g.scope.d/own.conf', '[Unit]\nOfScope=1\n', /OfScope/],
    ['scope.d/own.conf', '[Unit]\nOfAllScopes=1\n', /OfAllScopes/],
  ] as const;
  const complaints = verify(t, new Map(cases.map(([name, text]) => [name, text]))).join('\n');
  for (const [name, , complaint] of cases) assert.match(complaints, complaint, name);
});

const LONGEST_LITERAL = 10;
test(`no shell, Python or unit literal exceeds ${LONGEST_LITERAL} lines`, () => {
  const found = [...SOURCES]
    .filter(([file]) => /\.(ts|mjs)$/.test(file))
    .map(([file, text]) => [file, longScriptsIn(text, LONGEST_LITERAL)] as const)
    .filter(([, places]) => places.length > 0);
  assert.deepEqual(found, [], 'move it into a file');
});

test('a long literal is found in each language and spelling', () => {
  const lines = (first: string, count = 10): string[] => [first, ...Array<string>(count).fill('a')];
  const found = (source: string): string => longScriptsIn(`a = /['\`]/.test(a); // \`\n${source}`, 10).join();
  assert.equal(found(`a = \`${lines(`set -eu \${b({ c: \`d\` })}`).join('\n')}\`;`), '2: shell');
  assert.equal(found(`a = '${lines('import os').join('\\n')}';`), '2: Python');
  assert.equal(found(`a = [\n  '${lines('[Unit]').join("',\n  '")}',\n].join('\\n');`), '2: unit');
  assert.equal(found(`a = \`\n${lines('set -eu', 9).join('\n')}\n\`;`), '');
  assert.equal(found(`a = \`${lines('Examples:').join('\n')}\`;`), '');
});

/** @returns the lines that it printed */
function lint([program, ...args]: readonly string[], options: SpawnSyncOptions): string[] {
  const { error, status, stdout, stderr } = spawnSync(program, args, options);
  assert.equal(error, undefined, `cannot start ${program}; npm test installs it`);
  const lines = `${stdout}${stderr}`.split('\n').filter(Boolean);
  assert.ok(
    status === 0 || (status === 1 && lines.length > 0),
    `${program} exited with ${status}: ${stderr}`,
  );
  return lines;
}

function shellcheck(scripts: readonly string[], input = ''): string[] {
  const isExcused = (line: string): boolean =>
    RULES.shellcheck.some(
      ({ codes, files }) =>
        files.some((file) => line.startsWith(`${file}:`)) && codes.some((code) => line.endsWith(`[${code}]`)),
    );
  return lint(['shellcheck', '--format=gcc', ...scripts], { cwd: ROOT, input }).filter(
    (line) => !isExcused(line),
  );
}

function ruff(programs: Texts): string[] {
  const workspace = new Workspace(RULES.ruff, PositionEncoding.Utf16);
  return [...programs].flatMap(([file, text]) =>
    (workspace.check(text) as Diagnostic[]).map(
      ({ start_location, code, message }) => `${file}:${start_location.row}: ${message} [${code}]`,
    ),
  );
}

/** By their paths below systemd's folder. */
function unitsOf(files: readonly (readonly [file: string, text: string])[]): Texts {
  return new Map(
    files.flatMap(([file, text]) => {
      const [, name] = /\/systemd\/system\/(.+)$/.exec(file) ?? [];
      return name === undefined ? [] : [[name, text.replaceAll('@USER@', 'admin')] as const];
    }),
  );
}

/** systemd-analyze exits with 0 for a setting that it ignores, so every line about these units counts. */
function verify(t: TestContext, own: Texts): string[] {
  const folder = mkdtempSync(path.join(tmpdir(), 'clusteros-units-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const texts = new Map([...own].map(([name, text]) => asLoadable(name, text)));
  // A drop-in is read with its unit; where a package brings that, something stands in for it.
  const units = [...new Set([...texts.keys()].map((name) => name.replace(/\.d\/.*$/, '')))];
  for (const unit of units) if (!texts.has(unit)) texts.set(unit, standIn(unit));
  for (const [name, text] of texts) {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text);
  }
  const env = { ...process.env, SYSTEMD_UNIT_PATH: `${folder}:` };
  const isOurs = (line: string): boolean =>
    line.includes(folder) ||
    line.startsWith('Failed to') ||
    units.some((unit) => line.replace(/@[^.]+\./, '@.').startsWith(`${unit}: `));
  return lint(['systemd-analyze', 'verify', '--man=no', ...units], { cwd: folder, env })
    .filter(isOurs)
    .filter((line) => !RULES.systemd.some(({ pattern }) => new RegExp(pattern).test(line)));
}

/** systemd loads no scope from a file. A slice takes the same settings. */
function asLoadable(name: string, text: string): [name: string, text: string] {
  if (!/(^|\.)scope\.d\//.test(name)) return [name, text];
  return [name.replace(/\.?scope\.d/, '_scope.slice.d'), text.replace('[Scope]', '[Slice]')];
}

/** The stages of cloud-init run before sysinit.target, as in the package. The others have no program. */
function standIn(unit: string): string {
  if (!unit.endsWith('.service')) return '[Unit]\nDescription=a stand-in\n';
  const early = unit.startsWith('cloud-init') ? '[Unit]\nDefaultDependencies=no\n' : '';
  return `${early}[Service]\nType=oneshot\nExecStart=/bin/true\n`;
}
