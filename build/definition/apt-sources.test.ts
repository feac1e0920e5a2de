import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hostMirrorOf, parseAptSources, securityMirrorBeside } from './apt-sources.ts';

const DEB822 = `# See sources.list(5)
Types: deb deb-src
URIs: http://mirror.example/debian/
Suites: trixie trixie-updates
Components: main
 non-free-firmware
# a comment inside
Signed-By: /usr/share/keyrings/debian-archive-keyring.gpg

Types: deb
URIs: http://mirror.example/debian-security
Suites: trixie-security
Components: main

Types: deb
Enabled: no
URIs: http://off.example/debian
Suites: trixie
Components: main

Types: deb-src
URIs: http://src.example/debian
Suites: trixie
Components: main
`;

test('both apt formats give the same archives, without disabled and source-only ones', () => {
  const sources = parseAptSources('debian.sources', DEB822);
  assert.deepEqual(
    sources.map(({ uri, suite }) => `${uri} ${suite}`),
    [
      'http://mirror.example/debian/ trixie',
      'http://mirror.example/debian/ trixie-updates',
      'http://mirror.example/debian-security trixie-security',
    ],
  );
  assert.deepEqual(sources[0]?.components, ['main', 'non-free-firmware']);
  const lines = parseAptSources(
    'sources.list',
    'deb [arch=amd64 signed-by=/k.gpg] http://m/debian trixie main contrib # why\n# deb http://x/debian trixie main\ndeb-src http://m/debian trixie main\n deb http://m/debian trixie-updates main\n',
  );
  assert.deepEqual(lines, [
    { uri: 'http://m/debian', suite: 'trixie', components: ['main', 'contrib'], signedBy: '/k.gpg' },
    { uri: 'http://m/debian', suite: 'trixie-updates', components: ['main'], signedBy: undefined },
  ]);
});

test("the mirror of the host's distribution is found, with its security archive", () => {
  assert.deepEqual(hostMirrorOf(parseAptSources('a.sources', DEB822), 'debian'), {
    mirror: 'http://mirror.example/debian',
    securityMirror: 'http://mirror.example/debian-security',
  });
  const ubuntu =
    'deb http://de.archive.ubuntu.com/ubuntu/ noble main universe\ndeb http://security.ubuntu.com/ubuntu noble-security main\n';
  assert.deepEqual(hostMirrorOf(parseAptSources('sources.list', ubuntu), 'ubuntu'), {
    mirror: 'http://de.archive.ubuntu.com/ubuntu',
    securityMirror: 'http://security.ubuntu.com/ubuntu',
  });
});

test('archives of vendors, snapshots, discs and local files are not used as mirrors', () => {
  const vendors = [
    'deb https://download.docker.com/linux/debian trixie stable',
    'deb https://apt.releases.hashicorp.com trixie main',
    'deb https://packages.cloud.google.com/apt cloud-sdk-trixie main',
    'deb https://apt.postgresql.org/pub/repos/apt trixie-pgdg main',
    'deb cdrom:[Debian]/debian trixie main',
    'deb file:/srv/debian trixie main',
    'deb http://snapshot.debian.org/archive/debian/20250101T000000Z trixie main',
    'deb http://u:secret@mirror.example/debian trixie main',
    'deb http://mirror.example/debian ./',
    'nonsense',
  ].join('\n');
  assert.equal(hostMirrorOf(parseAptSources('x.list', vendors), 'debian'), undefined);
});

test('a mirror with an unusual path counts if the distribution signs it', () => {
  const line =
    'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] https://nexus.example/repository/apt trixie main';
  assert.equal(
    hostMirrorOf(parseAptSources('x.list', line), 'debian')?.mirror,
    'https://nexus.example/repository/apt',
  );
});

test('the security archive is next to the mirror', () => {
  assert.equal(securityMirrorBeside('http://m/debian', 'debian'), 'http://m/debian-security');
  assert.equal(securityMirrorBeside('http://m/ubuntu', 'ubuntu'), 'http://m/ubuntu');
});

const stanza = (uri: string, more: string) =>
  `Types: deb\nURIs: ${uri}\nSuites: noble\nComponents: main\n${more}\n`;
const STRANGERS: readonly (readonly [string, string])[] = [
  ['a.list', 'deb [arch=arm64,armhf] http://arm.example/ubuntu noble main universe'],
  ['a.list', 'deb [ arch-=amd64 ] http://arm.example/ubuntu noble main universe'],
  [
    'a.list',
    'deb [signed-by=/usr/share/keyrings/tool-archive-keyring.gpg] https://tool.example/ubuntu noble main',
  ],
  ['a.list', 'deb https://ppa.launchpadcontent.net/some/ppa/ubuntu noble main'],
  ['a.list', 'deb https://tool.example/7.0/ubuntu noble main'],
  ['a.sources', stanza('http://arm.example/ubuntu', 'Architectures: arm64 i386')],
  ['a.sources', stanza('http://arm.example/ubuntu', 'Architectures-Remove: amd64').replaceAll('\n', '\r\n')],
  [
    'a.sources',
    stanza('https://tool.example/ubuntu', 'Signed-By:\n -----BEGIN PGP PUBLIC KEY BLOCK-----\n .'),
  ],
  [
    'a.sources',
    stanza('http://m.example/ubuntu-ports', 'Signed-By: /usr/share/keyrings/ubuntu-archive-keyring.gpg'),
  ],
];

function mirrorAfter([name, text]: readonly [string, string], own: string): string | undefined {
  return hostMirrorOf([...parseAptSources(name, text), ...parseAptSources('z.list', own)], 'ubuntu')?.mirror;
}

test("vendors, PPAs and other architectures do not hide the host's mirror", () => {
  const own = 'deb [arch=i386,amd64] http://m.example/pub/ubuntu noble main universe';
  for (const first of STRANGERS)
    assert.equal(mirrorAfter(first, own), 'http://m.example/pub/ubuntu', first[1]);
});

test("no stranger takes the place of a host's mirror that a build cannot use", () => {
  for (const uri of ['http://u:secret@m.example/ubuntu', 'mirror+file:/etc/apt/mirrors/ubuntu.list']) {
    for (const first of STRANGERS)
      assert.equal(mirrorAfter(first, `deb ${uri} noble main`), undefined, first[1]);
  }
});

test('the only archive of a host is its mirror, at any depth', () => {
  const own = 'deb http://m.example/pub/linux/ubuntu noble main';
  assert.equal(mirrorAfter(['a.list', ''], own), 'http://m.example/pub/linux/ubuntu');
});

test('a mirror with a key of its own counts if the build trusts that key', () => {
  const sources = parseAptSources('a.list', 'deb [signed-by=/k.gpg] http://m.example/debian trixie main');
  assert.equal(hostMirrorOf(sources, 'debian'), undefined);
  assert.equal(hostMirrorOf(sources, 'debian', '/k.gpg')?.mirror, 'http://m.example/debian');
});
