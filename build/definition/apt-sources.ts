/** One archive of the host, as apt's sources name it. */
export interface AptSource {
  readonly uri: string;
  readonly suite: string;
  readonly components: readonly string[];
  readonly signedBy?: string | undefined;
}

/** What images are built for. */
const ARCH = 'amd64';

/**
 * The enabled binary archives of a sources file, in either of the formats of sources.list(5). Those that are only for
 * other architectures are omitted.
 *
 * @param name of the file: `*.sources` is deb822, anything else has one archive on a line
 */
export function parseAptSources(name: string, saved: string): AptSource[] {
  const text = saved.replace(/^\ufeff/, '').replaceAll('\r\n', '\n');
  return name.endsWith('.sources') ? parseStanzas(text) : text.split('\n').flatMap(parseLine);
}

/** The archive and the security archive that a host uses for its own distribution, without trailing slashes. */
interface HostMirror {
  readonly mirror: string;
  readonly securityMirror: string | undefined;
}

/**
 * Choose the host's mirror among its sources: those of the distribution itself, never a vendor's, of which many
 * have the folder `debian` or `ubuntu` and the name of the release too. The one with the most signs wins.
 *
 * @param keyring that the build trusts instead of the distribution's
 */
export function hostMirrorOf(
  sources: readonly AptSource[],
  distribution: 'debian' | 'ubuntu',
  keyring?: string,
): HostMirror | undefined {
  const ranked = sources
    .flatMap((source) => {
      const signs = signsOf(source, sources, distribution, keyring);
      return signs === undefined ? [] : [{ ...source, signs }];
    })
    .sort((one, other) => other.signs - one.signs);
  // A host gets its system from somewhere: an archive without a sign is that place only if no other one is.
  const own = ranked.filter(({ uri, signs }) => isUsable(uri) && (signs > 0 || ranked[0]?.signs === 0));
  const main = own.find(({ suite }) => !suite.includes('-') && !suite.includes('/'));
  if (main === undefined) return undefined;
  const security = own.find(({ suite }) => /(-security|\/updates)$/.test(suite));
  return { mirror: trimmed(main.uri), securityMirror: security && trimmed(security.uri) };
}

/** The usual place of the security updates next to a private mirror. */
export function securityMirrorBeside(mirror: string, distribution: 'debian' | 'ubuntu'): string {
  return distribution === 'debian' ? mirror.replace(/\/debian$/, '/debian-security') : mirror;
}

/** How much says that this is the distribution's archive; undefined when something says that it is not. */
function signsOf(
  { uri, suite, components, signedBy }: AptSource,
  all: readonly AptSource[],
  distribution: string,
  keyring: string | undefined,
): number | undefined {
  if (!components.includes('main') || /^https?:\/\/([\w-]+[.-])?ppa\.launchpad/.test(uri)) return undefined;
  if (!/^[a-z]+([-/](updates|security|backports|proposed|proposed-updates))?$/.test(suite)) return undefined;
  if (/^(stable|oldstable|testing|unstable)$/.test(suite) && distribution === 'ubuntu') return undefined;
  const official = new RegExp(`/${distribution}(-archive-|-keyring|\\.(gpg|pgp|asc)$)`);
  const isSigned = signedBy?.split(',').some((file) => file === keyring || official.test(file));
  if (isSigned === false) return undefined;
  const folders = (URL.parse(uri)?.pathname ?? '').split('/').filter(Boolean);
  const isNamed = folders.at(-1)?.replace(/-(security|ports)$|\.list$/, '') === distribution;
  if (!isSigned && !isNamed) return undefined;
  const signs = [
    isSigned,
    isNamed && folders.length === 1,
    /\/\/([\w.-]+\.)?(debian\.org|ubuntu\.com)\//.test(uri) || uri.startsWith('mirror+'),
    components.some((name) => /^(contrib|non-free.*|universe|restricted|multiverse)$/.test(name)),
    all.some((it) => trimmed(it.uri) === trimmed(uri) && /-(updates|security)$/.test(it.suite)),
  ];
  return signs.filter(Boolean).length;
}

/** Not with a password, which would show in arguments; not an archive of past releases or of other architectures. */
function isUsable(uri: string): boolean {
  if (!/^https?:\/\/[^/]+/.test(uri) || uri.includes('@') || !URL.canParse(uri)) return false;
  return !/\/\/(snapshot\.|old-releases\.|archive\.debian\.org|ports\.)|-ports\/*$/.test(uri);
}

/** Each is a list of architectures: instead of the host's, in addition to them, and without. */
function isForImages(only: string, added: string, removed: string): boolean {
  const has = (list: string) => list.split(/[\s,]+/).includes(ARCH);
  return (only.trim() === '' || has(only) || has(added)) && !has(removed);
}

function parseLine(line: string): AptSource[] {
  const match = /^\s*deb\s+(?:\[([^\]]*)\]\s*)?(\S+)\s+([^\s#]+)((?:\s+[^\s#]+)*)/.exec(line);
  if (match === null) return [];
  const [, options = '', uri = '', suite = '', components = ''] = match;
  const option = (name: string) =>
    words(options)
      .find((word) => word.toLowerCase().startsWith(`${name}=`))
      ?.slice(name.length + 1);
  if (!isForImages(option('arch') ?? '', option('arch+') ?? '', option('arch-') ?? '')) return [];
  return [{ uri, suite, components: words(components), signedBy: option('signed-by') }];
}

function parseStanzas(text: string): AptSource[] {
  const uncommented = text.replace(/^#.*\n?/gm, '');
  return uncommented.split(/\n\s*\n/).flatMap((stanza) => {
    const field = (name: string) =>
      new RegExp(`^${name}:[ \\t]*(.*(?:\\n[ \\t].*)*)`, 'im').exec(stanza)?.[1] ?? '';
    if (!words(field('Types')).includes('deb') || /^(no|false|0|off|disable|without)/i.test(field('Enabled')))
      return [];
    if (!isForImages(field('Architectures'), field('Architectures-Add'), field('Architectures-Remove')))
      return [];
    const components = words(field('Components'));
    const signedBy = words(field('Signed-By')).join(',') || undefined;
    return words(field('URIs')).flatMap((uri) =>
      words(field('Suites')).map((suite) => ({ uri, suite, components, signedBy })),
    );
  });
}

function words(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== '');
}

function trimmed(uri: string): string {
  return uri.replace(/\/+$/, '');
}
