import assert from 'node:assert/strict';
import * as path from 'node:path';
import { test } from 'node:test';
import { parseLock, readEnvironments } from './environments.ts';

const DIGEST = 'a'.repeat(64);
const PIP = `# made by uv\r\nipykernel==7.0.0 \\\r\n    --hash=sha256:${DIGEST}\r\n`;
const URL = 'https://conda.anaconda.org/conda-forge/noarch/ipykernel-7.0.0-pyh_0.conda';

test('lock files of pip and conda are read as one line for each package', () => {
  assert.deepEqual(parseLock(PIP), { tool: 'pip', lines: [`ipykernel==7.0.0 --hash=sha256:${DIGEST}`] });
  assert.deepEqual(parseLock(`@EXPLICIT\n${URL}#${DIGEST}\n`), {
    tool: 'conda',
    lines: [`${URL}#${DIGEST}`],
  });
});

test('a lock file with anything but packages and digests is refused with its line', () => {
  for (const line of ['numpy', 'numpy==2.0', '-r /etc/shadow', '--index-url https://a:secret@b', './mine'])
    assert.match(String(parseLock(PIP + line)), /^line 4: expected NAME==VERSION(?!.*secret)/);
  for (const line of [URL, `${URL}#${DIGEST.slice(32)}`, `${URL.replace('noarch', 'osx-64')}#${DIGEST}`])
    assert.match(String(parseLock(`@EXPLICIT\n${line}`)), /^line 2: expected https/);
  for (const text of ['', PIP.replace('ipykernel', 'numpy')])
    assert.match(String(parseLock(text)), /ipykernel/);
});

test('the example is a lock file, and a missing file is a mistake of its environment', async () => {
  const folder = path.join(import.meta.dirname, '../../examples/environments');
  const { environments, mistakes } = await readEnvironments({ science: 'science.lock', old: 'gone' }, folder);
  assert.deepEqual(
    environments.map(({ name }) => name),
    ['science'],
  );
  assert.deepEqual(
    mistakes.map(({ path: at }) => at),
    [['environments', 'old']],
  );
});

test('the lines that pipenv, uv and poetry write around packages of PyPI are taken', () => {
  const hash = `--hash=sha256:${DIGEST}`;
  const marker = "python_version not in '3.0, 3.1' and platform_machine != 'x86-64'";
  const text = `-i https://pypi.org/simple\r--only-binary :all:\nIPyKernel[a, b] == 7.0 ; ${marker} \\ \n\t\u00a0${hash.replace('=', ' ')}\n`;
  assert.deepEqual(parseLock(text), { tool: 'pip', lines: [`IPyKernel[a,b]==7.0 ; ${marker} ${hash}`] });
});

test('a file of another form is refused with its cause and the command for the right one', () => {
  for (const [text, cause] of [
    ['{\n    "_meta": {', /Pipfile.lock.*pipenv requirements --hash/],
    ['[[package]]\npython-versions = "*"', /poetry export/],
    ['version = 1\n[[package]]', /uv export/],
    ['version: 1\npackage:\n- name: a\n  dependencies:', /conda-lock install/],
    ['name: a\ndependencies:\n- python', /environment.yml.*--explicit --sha256/],
    ['ipykernel=7.0=pyh_0', /--explicit --sha256/],
    [`@EXPLICIT\n${URL}#${DIGEST.slice(32)}`, /MD5.*--sha256/],
    [`@EXPLICIT\n${URL}#${DIGEST}\n# pip a @ https://b/a.whl#sha256=${DIGEST}`, /would not be installed/],
    [`${URL}#${DIGEST}`, /@EXPLICIT/],
    [`--extra-index-url https://b/simple\n${PIP}`, /^line 1: .*option selects another index/],
    [`-e .\n${PIP}`, /--no-emit-project/],
    ['ipykernel==7.0', /no digest.*--generate-hashes/],
    ['ipykernel>=7', /no exact version/],
    [PIP.replace('--hash', '\u2013hash'), /typographic dash/],
    [PIP.replace('==', '\u200b=='), /invisible character/],
    [PIP.replace(DIGEST, `${DIGEST.slice(9)}\n${DIGEST.slice(0, 9)}`), /wrapped/],
  ] as const)
    assert.match(String(parseLock(text)), cause);
});
