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
