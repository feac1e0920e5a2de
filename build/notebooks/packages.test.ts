import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { jupyterhub } from '../../image-layers/jupyterhub/layer.ts';
import { BASE_NAMES } from '../../image-layers/layer.ts';
import { files, run } from '../host.ts';
import { pythonPackagesFor } from './packages.ts';
import { proxyFiles } from './proxy.ts';

test('each base with notebooks has every Python package once, by digest', () => {
  for (const base of BASE_NAMES.filter((name) => !jupyterhub.notOn?.includes(name))) {
    const packages = pythonPackagesFor(base);
    const names = packages.map(({ name }) => name);
    assert.deepEqual(names, [...new Set(names)]);
    for (const name of ['jupyterhub', 'jupyterlab', 'ipykernel']) assert.ok(names.includes(name), name);
    for (const { url, sha256 } of packages) {
      assert.match(url, /^https:\/\/files\.pythonhosted\.org\/.*\.whl$/);
      assert.match(sha256, /^[0-9a-f]{64}$/);
    }
  }
});

test("JupyterHub's proxy is one module that runs without its packages", async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'cos-proxy-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(await proxyFiles())) {
    await files.makeFolder(path.dirname(path.join(folder, name)));
    await files.writeAtomic(path.join(folder, name), text);
  }
  const { stdout } = await run([process.execPath, path.join(folder, 'bin/proxy.mjs'), '--version']);
  assert.match(stdout, /^5\./);
  assert.match(await files.readText(path.join(folder, 'LICENCES')), /^configurable-http-proxy$/m);
});
