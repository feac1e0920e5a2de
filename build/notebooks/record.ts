#!/usr/bin/env node
/**
 * Records in packages.json which Python packages notebooks have: the newest that fit together, with their digests, by
 * pip's own resolver. Run by hand, with the network and a recent pip:
 *
 *   node build/notebooks/record.ts
 */
import * as path from 'node:path';
import * as z from 'zod';
import { describeError, exitCodeOf } from '../errors.ts';
import { files, run } from '../host.ts';
import { PYTHONS, type PythonPackage } from './packages.ts';

const WANTED = ['jupyterhub==5.*', 'jupyterlab==4.*', 'jupyterhub-kubespawner==7.*'];
/** Of Python's packages for Linux on amd64 those that all bases can run. */
const PLATFORMS = ['manylinux2014_x86_64', 'manylinux_2_17_x86_64', 'manylinux_2_28_x86_64'];

const reportSchema = z.object({
  install: z.array(
    z.object({
      metadata: z.object({ name: z.string(), version: z.string() }),
      download_info: z.object({
        url: z.string(),
        archive_info: z.object({ hashes: z.object({ sha256: z.string() }) }),
      }),
    }),
  ),
});

try {
  const found = new Map<string, PythonPackage & { python: string[] }>();
  const pythons = [...new Set(Object.values(PYTHONS))].sort();
  for (const python of pythons) {
    for (const one of await resolve(python)) {
      const known = found.get(one.url) ?? { ...one, python: [] };
      known.python.push(python);
      found.set(one.url, known);
    }
  }
  const packages = [...found.values()]
    .sort((one, other) => (path.basename(one.url) < path.basename(other.url) ? -1 : 1))
    .map(({ python, ...one }) => (python.length === pythons.length ? one : { ...one, python }));
  const file = path.join(import.meta.dirname, 'packages.json');
  await files.writeAtomic(file, `${JSON.stringify(packages, undefined, 2)}\n`);
  process.stdout.write(`${packages.length} files for Python ${pythons.join(', ')}\n`);
} catch (error) {
  process.stderr.write(`${describeError(error)}\n`);
  process.exitCode = exitCodeOf(error);
}

async function resolve(python: string): Promise<PythonPackage[]> {
  const { stdout } = await run(
    [
      ...['python3', '-m', 'pip', 'install', '--dry-run', '--ignore-installed', '--quiet', '--report', '-'],
      // A dry run writes nothing there, but pip wants it for another Python than its own.
      ...['--target', '/nonexistent', '--only-binary=:all:', '--python-version', python],
      ...PLATFORMS.map((name) => `--platform=${name}`),
      ...WANTED,
    ],
    { env: { PIP_FIND_LINKS: '', PIP_DISABLE_PIP_VERSION_CHECK: '1' }, timeoutMs: 600_000 },
  );
  return reportSchema.parse(JSON.parse(stdout)).install.map(({ metadata, download_info: from }) => ({
    ...metadata,
    url: from.url,
    sha256: from.archive_info.hashes.sha256,
  }));
}
