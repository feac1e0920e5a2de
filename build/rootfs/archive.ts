/**
 * The current state of the archive, from its signed Release files: their digests are part of every cache
 * key, so that an update of one package is noticed, and their date is the image's time stamp.
 */
import { createHash } from 'node:crypto';
import { wayPast } from '../definition/mirror-trouble.ts';
import type { AptRepository, AptSources } from '../definition/plan.ts';
import { releaseFolder } from '../definition/repositories.ts';
import { OperatorError } from '../errors.ts';
import { network } from '../host.ts';

export interface ArchiveState {
  /** SHA-256 of each suite's InRelease, or of its Release where there is no other, in the order of the plan's suites. */
  readonly releases: readonly { readonly suite: string; readonly sha256: string }[];
  /** The same for the definition's repositories, each named by the folder of that file; absent without any. */
  readonly repositories?: ArchiveState['releases'];
  /** The newest `Date:` of the suites, in seconds since 1970. */
  readonly date: number;
}

/** An answer within this time, as apt waits for one, or the mirror counts as dead. */
const TIMEOUT_MS = 30_000;
const LARGEST_RELEASE = 8 * 1024 * 1024;

/**
 * Fetch the InRelease of each suite; from a mirror that has none, its Release, as apt does. apt checks the signatures
 * later, when it uses them; here they are only a fingerprint.
 *
 * @throws OperatorError `mirror.*`, `proxy.*`; they name the setting to change
 */
export async function readArchive(
  apt: AptSources,
  signal?: AbortSignal,
  timeoutMs = TIMEOUT_MS,
): Promise<ArchiveState> {
  const from = (folder: string) => (name: string) =>
    network.fetchSmall(`${folder}/${name}`, { timeoutMs, bytes: LARGEST_RELEASE }, signal);
  const settled = await Promise.allSettled(
    apt.suites.map(async ({ uri, suite }) => {
      const folder = `${uri}/dists/${suite}`;
      try {
        const { name, text } = await releaseOf(from(folder));
        return {
          suite,
          sha256: createHash('sha256').update(text).digest('hex'),
          date: dateOf(text.toString('utf8'), `${folder}/${name}`),
        };
      } catch (cause) {
        throw mirrorError(apt, suite, `${folder}/InRelease`, cause);
      }
    }),
  );
  // In the order of the suites: a mirror without the release is not reported as one without its security updates.
  const found = settled.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
  const repositories = await Promise.all(
    apt.repositories.map(async (repository, index) => {
      const folder = releaseFolder(repository);
      const { text } = await releaseOf(from(folder)).catch((cause) => {
        throw repositoryError(repository, index, cause);
      });
      return { suite: folder, sha256: createHash('sha256').update(text).digest('hex') };
    }),
  );
  return {
    ...(repositories.length === 0 ? {} : { repositories }),
    releases: found.map(({ suite, sha256 }) => ({ suite, sha256 })),
    date: Math.max(...found.map(({ date }) => date)),
  };
}

/** @throws what the fetch of the InRelease threw, where the mirror has neither that nor a signed Release */
async function releaseOf(fetch: (name: string) => Promise<Buffer>) {
  try {
    return { name: 'InRelease', text: await fetch('InRelease') };
  } catch (cause) {
    if (!isAbsent(cause)) throw cause;
    try {
      const [text] = await Promise.all([fetch('Release'), fetch('Release.gpg')]);
      return { name: 'Release', text };
    } catch (error) {
      throw isAbsent(error) ? cause : error;
    }
  }
}

const isAbsent = (error: unknown) => error instanceof OperatorError && error.code === 'network.status';

/** The `Date:` field of a Release file, in seconds since 1970. */
export function dateOf(text: string, url: string): number {
  const value = /^Date: (.+)$/m.exec(text)?.[1];
  const ms = value === undefined ? Number.NaN : Date.parse(value);
  if (Number.isNaN(ms)) {
    throw new OperatorError({
      code: 'mirror.not-an-archive',
      exit: 'network',
      message: `${url} is not a Release file`,
      evidence: text.slice(0, 200),
    });
  }
  return Math.floor(ms / 1000);
}

const MIRROR_CODES: Readonly<Record<string, string>> = {
  'network.unreachable': 'mirror.unreachable',
  'network.status': 'mirror.no-suite',
  'network.redirect': 'mirror.redirect',
};

function repositoryError({ uri, suite }: AptRepository, index: number, cause: unknown): unknown {
  if (!(cause instanceof OperatorError) || cause.exit !== 'network') return cause;
  const what = isAbsent(cause) ? `${uri} has no signed suite ${suite}` : `cannot reach ${uri}`;
  return new OperatorError({
    code: isAbsent(cause) ? 'repository.no-suite' : 'repository.unreachable',
    exit: 'network',
    message: `${what}: ${cause.message}`,
    evidence: cause.evidence,
    fix: cause.fix ?? `check the network, and url and suite of base.repositories[${index}] in the definition`,
    cause,
  });
}

function mirrorError(apt: AptSources, suite: string, url: string, cause: unknown): unknown {
  if (!(cause instanceof OperatorError) || cause.exit !== 'network') return cause;
  const isGone = isAbsent(cause) && /HTTP 4(04|10)$/.test(cause.message);
  return new OperatorError({
    code: MIRROR_CODES[cause.code] ?? cause.code,
    exit: 'network',
    message: `${isGone ? `the package mirror has no suite ${suite}` : 'cannot use the package mirror'}: ${cause.message}`,
    evidence: [cause.evidence, `requested ${url}`, `the mirror was set by ${apt.mirrorSetBy}`]
      .filter(Boolean)
      .join('\n'),
    fix:
      cause.fix ??
      (isGone
        ? wayPast(apt, url)
        : 'check the network, or choose another mirror: --mirror URL, or base.mirror in the definition'),
    cause,
  });
}
