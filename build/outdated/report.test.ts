/** The real apt against a small signed archive on loopback. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { makeSandbox } from '../../agent/testing/sandbox.ts';
import { depth } from '../../test/depth.ts';
import { newSigner } from '../../test/signed-repository.ts';
import { startHost } from '../../test/ssh/hosts.ts';
import { runCli } from '../cli/testing/run-cli.ts';
import { run } from '../host.ts';
import { manifestOf, manifestTextOf, sha256 } from '../trust/testing/folder.ts';

type Versions = Readonly<Record<string, string>>;

const SUITES: Readonly<Record<string, Versions>> = {
  trixie: { fixed: '1.9', overtaken: '3', 'g++': '1.0', epoch: '9', same: '1', patched: '3' },
  'trixie-updates': { zones: '2026b' },
  'trixie-security': { fixed: '1.10', overtaken: '2', patched: '2' },
};

/** A stand-in for a node, on a host's throwaway copy of this system: one package, of the given version. */
const AS_NODE = `mkdir -p /etc/clusteros; echo '{"id":"a"}' >/etc/clusteros/image.json
printf 'ID=debian\nVERSION_ID="13"\n' >/etc/os-release
printf 'Package: fixed\nStatus: install ok installed\nArchitecture: amd64\nVersion: %s\n' "$1" >/var/lib/dpkg/status`;

test('outdated compares a manifest with a signed archive', async (t) => {
  const { folder, put } = makeSandbox(t);
  const { gpg } = newSigner(t);
  const served = new Map<string, string | Buffer>();
  for (const [suite, versions] of Object.entries(SUITES)) {
    const index = Object.entries(versions)
      .map(
        ([name, version]) =>
          `Package: ${name}\nVersion: ${version}\nArchitecture: amd64\nDepends: libc6\nFilename: a.deb\nSize: 1\n\n`,
      )
      .join('');
    const release = `Codename: ${suite}\nComponents: main\nArchitectures: amd64\nDate: ${new Date().toUTCString()}\nSHA256:\n ${sha256(index)} ${index.length} main/binary-amd64/Packages\n`;
    served.set(`/dists/${suite}/InRelease`, gpg(['--clearsign'], release));
    served.set(`/dists/${suite}/main/binary-amd64/Packages`, index);
  }
  const server = createServer(({ url = '' }, response) =>
    response.writeHead(served.has(url) ? 200 : 404).end(served.get(url)),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());
  const mirror = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const keyring = put('archive key.gpg', gpg(['--export']), 0o644);
  const definition = put(
    'cluster.yaml',
    JSON.stringify({ base: { mirror, security_mirror: mirror, keyring } }),
  );
  const outdated = (versions: Versions, ...flags: string[]): ReturnType<typeof runCli> => {
    const packages = Object.entries(versions).map(([name, version]) => ({
      name,
      version,
      architecture: 'amd64',
      source: name,
    }));
    put('manifest.json', manifestTextOf(manifestOf({ packages })));
    return runCli('outdated', folder, '--definition', definition, ...flags);
  };

  await t.test("security updates stand apart from others, by Debian's order of versions", async () => {
    const installed = {
      fixed: '1.9',
      overtaken: '1',
      'g++': '1.0~rc1',
      epoch: '1:1',
      same: '1',
      patched: '2',
      zones: '2026a',
      own: '1',
    };
    const { code, stdout } = await outdated(installed, '--json', '--fail-on', 'security');
    assert.equal(code, 7, stdout);
    const [{ security, other, unknown }] = JSON.parse(stdout).systems;
    assert.deepEqual(security.map(Object.values), [
      ['fixed', '1.9', '1.10'],
      ['overtaken', '1', '3'],
    ]);
    assert.deepEqual(other.map(Object.values), [
      ['g++', '1.0~rc1', '1.0'],
      ['patched', '2', '3'],
      ['zones', '2026a', '2026b'],
    ]);
    assert.deepEqual(unknown, ['own']);
  });

  await t.test('other updates name the next command, and fail only with --fail-on any', async () => {
    const { code, stdout } = await outdated({ zones: '1' }, '--fail-on', 'security');
    assert.equal(code, 0);
    assert.match(stdout, /no security updates\n {2}1 other update:.*next .*--target upgrade/s);
    assert.equal((await outdated({ zones: '1' }, '--fail-on', 'any')).code, 7);
  });

  await t.test('a wrong file or package name is refused', async () => {
    assert.match((await outdated({ '--help': '1' })).stderr, /packages\.0\.name/);
    assert.match((await runCli('outdated', definition)).stderr, /no manifest found/);
  });

  const skip =
    process.getuid?.() === 0 ? depth('outdated asks three hosts over SSH', 1) : 'the hosts need root';
  await t.test('nodes answer over SSH, and one that is off is reported', { skip }, async (inner) => {
    await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', `${folder}/id`]);
    const machines = [];
    for (const [name, version] of Object.entries({ behind: '1.9', current: '1.10', off: '1' })) {
      const host = await startHost(inner, name, `${folder}/id.pub`);
      await host.run('sh', '-ec', AS_NODE, 'sh', version);
      machines.push({ name, host: '127.0.0.1', port: host.port });
      if (name === 'off') await host.end();
    }
    const inventory = put('machines.yaml', JSON.stringify({ user: 'ops', key: 'id', machines }));
    const { code, stdout, stderr } = await runCli(
      'outdated',
      '--inventory',
      inventory,
      '--definition',
      definition,
    );
    assert.match(stdout, /^behind: .*\n {2}1 security update/m, stderr);
    assert.match(stdout, /^current: .*\n {2}no security updates/m);
    assert.match(stderr, /^off: /m);
    assert.equal(code, 4);
  });

  await t.test('a changed index or another key is an error, never "no updates"', async () => {
    const index = '/dists/trixie-security/main/binary-amd64/Packages';
    served.set(index, String(served.get(index)).replace('1.10', '1.08'));
    assert.match((await outdated({ fixed: '1.9' })).stderr, /cannot fetch and verify.*Hash Sum mismatch/s);
    put('archive key.gpg', newSigner(t).gpg(['--export']));
    assert.match((await outdated({ fixed: '1.9' })).stderr, /signature is not trusted/);
  });
});
