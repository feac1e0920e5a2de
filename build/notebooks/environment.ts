/**
 * JupyterHub and what it needs, which no base has as packages: a virtual environment that pip makes in a small root of
 * the same base, kept in the cache as a tar file. The assembly puts it over the tree of the packages.
 */
import * as path from 'node:path';
import { JUPYTERHUB_FOLDER } from '../../image-layers/jupyterhub/layer.ts';
import { type Cache, keyOf } from '../cache.ts';
import type { LockedEnvironment } from '../definition/environments.ts';
import type { Plan } from '../definition/plan.ts';
import { OperatorError } from '../errors.ts';
import { download, ENDS_WITH_US, files, IN_OWN_NAMESPACES, proxy, run } from '../host.ts';
import type { Detail } from '../progress.ts';
import { sourceLines } from '../rootfs/mmdebstrap.ts';
import { requireNamespaces } from '../rootfs/namespaces.ts';
import { withWorkFolder } from '../rootfs/work-folder.ts';
import { PYTHONS, type PythonPackage, pythonPackagesFor } from './packages.ts';
import { proxyFiles } from './proxy.ts';

export interface NotebookEnvironment {
  readonly key: string;
  /** The hub, then the kernels of the definition. */
  readonly tars: readonly string[];
  /** For the bill of materials. */
  readonly components: readonly object[];
}

interface Options {
  readonly cache: Cache;
  readonly signal: AbortSignal;
}

const TAR = 'environment.tar';
const INSTALL = path.join(import.meta.dirname, 'install');
/** Of the files' times, and in the byte code: the same in every build. */
const EPOCH = '1700000000';
const AT_ONCE = 6;
const INSTALL_KERNEL = path.join(import.meta.dirname, 'install-kernel');
const KERNELS = '/usr/lib/clusteros/environments';
/** Of the build host, which may trust a proxy that the base does not know. */
const TRUSTED = '/etc/ssl/certs/ca-certificates.crt';
/** It installs lock files of conda, and is no part of the image. */
const MICROMAMBA = {
  name: 'micromamba',
  version: '2.9.0',
  url: 'https://conda.anaconda.org/conda-forge/linux-64/micromamba-2.9.0-0.tar.bz2',
  sha256: '8761c382127e6363bd9e0a2451aa3ef90d071a79133f736e2f759a3bf13040dd',
};

/** @throws OperatorError `notebooks.download`, `notebooks.environment`, `namespaces.*`, `disk.full`, `interrupted` */
export async function notebookEnvironment(
  plan: Plan,
  { cache, signal }: Options,
  report: (detail: Detail) => void,
): Promise<NotebookEnvironment> {
  const packages = pythonPackagesFor(plan.base.name);
  const ofProxy = await proxyFiles();
  const key = keyOf({
    base: plan.base.name,
    packages: packages.map(({ sha256 }) => sha256),
    proxy: ofProxy,
    recipe: await files.readText(INSTALL),
  });
  const components = packages.map(({ name, version, sha256 }) => ({
    name,
    version,
    license: 'NOASSERTION',
    purl: `pkg:pypi/${name.toLowerCase().replace(/[._-]+/g, '-')}@${version}`,
    sha256,
  }));
  const present = await cache.lookup('notebooks', key);
  const entry =
    present ??
    (await cache.store('notebooks', key, async (folder) => {
      const parts = path.join(folder, 'parts');
      await files.makeFolder(path.join(parts, 'wheels'));
      await fetchAll(packages, path.join(parts, 'wheels'), signal, report);
      for (const [name, text] of Object.entries(ofProxy)) {
        const file = path.join(parts, 'proxy', name);
        await files.makeFolder(path.dirname(file));
        await files.writeAtomic(file, text);
      }
      const lines = packages.map(
        ({ name, version, sha256 }) => `${name}==${version} --hash=sha256:${sha256}\n`,
      );
      await files.writeAtomic(path.join(parts, 'requirements.txt'), lines.join(''));
      report('installing the Python packages');
      await install(plan, { folder, parts, script: INSTALL, target: JUPYTERHUB_FOLDER }, signal);
      await files.remove(parts);
    }));
  const all: NotebookEnvironment[] = [{ key, tars: [path.join(entry, TAR)], components }];
  for (const locked of plan.environments ?? []) {
    report(`installing the environment ${locked.name}`);
    all.push(await kernelEnvironment(plan, locked, { cache, signal }));
  }
  return {
    key: keyOf({ parts: all.map((it) => it.key) }),
    tars: all.flatMap((it) => it.tars),
    components: all.flatMap((it) => it.components),
  };
}

async function kernelEnvironment(
  plan: Plan,
  locked: LockedEnvironment,
  { cache, signal }: Options,
): Promise<NotebookEnvironment> {
  const { name, tool, lines } = locked;
  const recipe = [await files.readText(INSTALL_KERNEL), MICROMAMBA.sha256];
  const key = keyOf({ base: plan.base.name, name, lines, recipe });
  const make = async (folder: string) => {
    const parts = path.join(folder, 'parts');
    await files.makeFolder(parts);
    const head = tool === 'conda' ? '@EXPLICIT\n' : '';
    await files.writeAtomic(path.join(parts, `${tool}.txt`), `${head}${lines.join('\n')}\n`);
    await files.writeAtomic(path.join(parts, 'trusted.pem'), await files.readText(TRUSTED));
    if (tool === 'conda') await fetchOne(MICROMAMBA, parts, signal);
    const reaches = tool === 'conda' ? lines : ['https://pypi.org'];
    try {
      await install(
        plan,
        { folder, parts, script: INSTALL_KERNEL, target: `${KERNELS}/${name}`, reaches },
        signal,
      );
    } catch (cause) {
      if (!(cause instanceof OperatorError) || cause.code !== 'command.failed') throw cause;
      throw new OperatorError({
        code: 'notebooks.environment',
        message: `${tool} could not install the environment ${name}`,
        evidence: cause.evidence,
        fix: `check the network, or lock it again for Linux on amd64${tool === 'pip' ? ` and Python ${PYTHONS[plan.base.name]}` : ''}: docs/guides/notebooks.md`,
        cause,
      });
    }
    await files.remove(parts);
  };
  const entry = (await cache.lookup('notebooks', key)) ?? (await cache.store('notebooks', key, make));
  return { key, tars: [path.join(entry, TAR)], components: lines.map((line) => componentOf(tool, line)) };
}

function componentOf(tool: LockedEnvironment['tool'], line: string): object {
  const form = tool === 'pip' ? /^([\w.-]+).*?==([^\s;]+)/ : /\/([^/]+)-([^/-]+)-[^/-]+$/;
  const [, name = '', version] = form.exec(line) ?? [];
  const purl = `pkg:${tool === 'pip' ? 'pypi' : tool}/${name.toLowerCase()}@${version}`;
  return { name, version, license: 'NOASSERTION', purl };
}

async function fetchAll(
  packages: readonly PythonPackage[],
  folder: string,
  signal: AbortSignal,
  report: (detail: Detail) => void,
): Promise<void> {
  const left = [...packages];
  const fetchNext = async () => {
    for (let next = left.pop(); next !== undefined; next = left.pop()) {
      await fetchOne(next, folder, signal);
      report(`fetching Python packages, ${left.length} left`);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, fetchNext));
}

async function fetchOne(
  { name, url, sha256 }: PythonPackage,
  folder: string,
  signal: AbortSignal,
): Promise<void> {
  const fix = 'check the network and the proxy (https_proxy), or build without layers.jupyterhub';
  const found = await download(url, path.join(folder, path.basename(url)), {
    signal,
    onProgress: () => {},
  }).catch((cause: unknown) => {
    if (!(cause instanceof OperatorError) || cause.exit !== 'network') throw cause;
    throw new OperatorError({
      code: 'notebooks.download',
      exit: 'network',
      message: `cannot fetch the Python package ${name} for layers.jupyterhub: ${cause.message}`,
      evidence: cause.evidence,
      fix,
      cause,
    });
  });
  if (found === sha256) return;
  throw new OperatorError({
    code: 'notebooks.download',
    exit: 'untrusted',
    message: `checksum mismatch: ${url} is not the pinned file`,
    evidence: `sha256   ${found}\nexpected ${sha256}`,
    fix,
  });
}

interface Installation {
  /** Gets the tar file. */
  readonly folder: string;
  readonly parts: string;
  readonly script: string;
  /** Folder in the image. */
  readonly target: string;
  /** Addresses that the script fetches. */
  readonly reaches?: readonly string[];
}

/** A root with nothing but Python, in which pip installs what was fetched. Only the environment is kept of it. */
async function install(
  plan: Plan,
  { folder, parts, script, target, reaches = [] }: Installation,
  signal: AbortSignal,
): Promise<void> {
  await requireNamespaces(signal);
  const asRoot = process.getuid?.() === 0;
  const proxies = await proxy.proxyEnvironment([...plan.apt.suites.map(({ uri }) => uri), ...reaches]);
  await withWorkFolder(folder, async ({ work, tmpfsBytes, recipe }) => {
    const inTmpfs =
      tmpfsBytes === undefined ? [] : [path.join(recipe, 'hooks/in-tmpfs'), work, String(tmpfsBytes)];
    const argv = [
      'mmdebstrap',
      `--mode=${asRoot ? 'root' : 'unshare'}`,
      '--variant=apt',
      '--format=null',
      `--architectures=${plan.arch}`,
      `--keyring=${plan.apt.keyring}`,
      '--include=python3-venv',
      '--aptopt=Acquire::Retries "2"',
      ...(plan.apt.snapshot === undefined ? [] : ['--aptopt=Acquire::Check-Valid-Until "false"']),
      `--customize-hook=copy-in ${parts} ${script} /tmp`,
      `--customize-hook=chroot "$1" sh /tmp/${path.basename(script)} ${target} ${EPOCH}`,
      `--customize-hook=copy-out /tmp/${TAR} ${folder}`,
      plan.base.suite,
      '/dev/null',
      ...sourceLines(plan),
    ];
    await run([...ENDS_WITH_US, ...(asRoot ? [...IN_OWN_NAMESPACES, ...inTmpfs] : []), ...argv], {
      env: { TMPDIR: work, ...proxies },
      signal,
      killAtOnce: true,
    });
  });
}
