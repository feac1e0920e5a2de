/**
 * The archive's indexes, in a private folder of apt. apt verifies their signatures, digests and dates, and orders the
 * versions, as it does in a build. It uses none of this machine's sources, hooks or packages, and needs no root.
 */
import * as path from 'node:path';
import { releaseTrouble } from '../definition/mirror-trouble.ts';
import type { Plan } from '../definition/plan.ts';
import { repositoryStanzas } from '../definition/repositories.ts';
import { OperatorError } from '../errors.ts';
import { clock, files, proxy, run, tryRun } from '../host.ts';
import { readArchive } from '../rootfs/archive.ts';
import { sourceLines } from '../rootfs/mmdebstrap.ts';
import { requireKeyring } from '../rootfs/packages.ts';
import type { Package } from './installed.ts';
import { type Comparison, comparisonIn } from './policy.ts';

interface Indexes {
  /** Of the newest suite, in seconds since 1970. */
  readonly date: number;
  /** One call at a time. */
  compare(packages: readonly Package[]): Promise<Comparison>;
}

/** @param folder empty; the caller removes it @throws OperatorError `mirror.*`, `repository.*`, `base.keyring` */
export async function fetchIndexes(plan: Plan, folder: string, signal: AbortSignal): Promise<Indexes> {
  const { apt } = plan;
  await requireKeyring(plan);
  const { date } = await readArchive(apt, signal);
  await layOut(plan, folder);
  const proxies = await proxy.proxyEnvironment([...apt.suites, ...apt.repositories].map(({ uri }) => uri));
  const options = { env: { ...proxies, APT_CONFIG: path.join(folder, 'apt.conf') }, signal };
  // Without --error-on, a suite that cannot be fetched is a warning, and would look like one without updates.
  const { exitCode, stderr } = await tryRun(['apt-get', 'update', '--quiet', '--error-on=any'], options);
  if (exitCode !== 0) {
    const isOfRepository = apt.repositories.some(({ uri }) => stderr.includes(uri));
    throw (
      (isOfRepository ? undefined : releaseTrouble(apt, stderr, clock.wallClock())) ??
      new OperatorError({
        code: 'mirror.indexes',
        exit: 'network',
        message: 'cannot fetch and verify the package indexes',
        evidence: stderr,
        fix: isOfRepository
          ? 'check base.repositories and their keys in the definition'
          : 'retry, or choose another mirror with --mirror URL',
      })
    );
  }
  return {
    date,
    async compare(packages) {
      const status = packages.map(
        ({ name, version, architecture }) =>
          `Package: ${name}\nStatus: install ok installed\nVersion: ${version}\nArchitecture: ${architecture}\n`,
      );
      await files.writeScratch(path.join(folder, 'status'), status.join('\n'));
      const names = packages.map(({ name, architecture }) => `${name}:${architecture}`);
      return comparisonIn((await run(['apt-cache', 'policy', ...names], options)).stdout);
    },
  };
}

async function layOut(plan: Plan, folder: string): Promise<void> {
  const { apt, arch, nvidia } = plan;
  const settings = {
    Dir: folder,
    'Dir::State::status': path.join(folder, 'status'),
    // This cache would hold the status of the previous comparison.
    'Dir::Cache::pkgcache': '',
    'APT::Architecture': arch,
    'APT::Architectures': arch,
    'APT::Get::Always-Include-Phased-Updates': 'true',
    'Acquire::Languages': 'none',
    'Acquire::Retries': '2',
    'Acquire::http::Timeout': '20',
  };
  const texts = {
    'apt.conf': Object.entries(settings).map(([name, value]) => `${name} "${value}";`),
    status: [],
    'etc/apt/sources.list': sourceLines(plan),
    'etc/apt/sources.list.d/own.sources': repositoryStanzas(apt.repositories),
    // As in rootfs/hooks/sources: another branch of the driver is no update.
    'etc/apt/preferences.d/nvidia': nvidia
      ? [
          'Package: *nvidia* libcuda* libnv* libxnvctrl*',
          `Pin: version ${nvidia.branch}.*`,
          'Pin-Priority: 900',
        ]
      : [],
  };
  for (const [name, lines] of Object.entries(texts))
    await files.writeAtomic(path.join(folder, name), lines.join('\n'));
  const keyring = `etc/apt/trusted.gpg.d/archive.${apt.keyring.endsWith('.asc') ? 'asc' : 'gpg'}`;
  await files.writeAtomic(path.join(folder, keyring), await files.readBytes(apt.keyring));
  for (const name of ['etc/apt/apt.conf.d', 'var/lib/apt/lists', 'var/cache/apt'])
    await files.makeFolder(path.join(folder, name));
}
