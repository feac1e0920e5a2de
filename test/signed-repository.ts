/** A key, and an apt repository that it signs, with one package: made by gpg and dpkg-deb, served on loopback. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import type { TestContext } from 'node:test';

/** A new key in a folder that ends with the test. `gpg` runs with it, and gives its output. */
export function newSigner(t: TestContext) {
  const folder = mkdtempSync(path.join(tmpdir(), 'signer.'));
  const gpg = (words: readonly string[], input = '') =>
    execFileSync('gpg', ['--homedir', folder, '--batch', '--passphrase', '', ...words], {
      input,
      stdio: 'pipe',
    });
  t.after(() => {
    execFileSync('gpgconf', ['--homedir', folder, '--kill', 'all']);
    rmSync(folder, { recursive: true, force: true });
  });
  gpg(['--quick-gen-key', 'Test <test@example.org>', 'ed25519', 'sign', 'never']);
  return { folder, gpg };
}

/** A flat repository whose package installs `/usr/share/NAME`. @returns its address */
export async function serveRepository(
  t: TestContext,
  { folder, gpg }: ReturnType<typeof newSigner>,
  name: string,
) {
  const tree = path.join(folder, 'tree');
  const control = `Package: ${name}\nVersion: 1\nArchitecture: all\nMaintainer: Test <test@example.org>\nDescription: test\n`;
  for (const [file, text] of Object.entries({ 'DEBIAN/control': control, [`usr/share/${name}`]: name })) {
    mkdirSync(path.dirname(path.join(tree, file)), { recursive: true, mode: 0o755 });
    writeFileSync(path.join(tree, file), text);
  }
  execFileSync('dpkg-deb', ['--root-owner-group', '--build', tree, `${tree}.deb`]);
  const digest = (bytes: Buffer | string) => createHash('sha256').update(bytes).digest('hex');
  const deb = readFileSync(`${tree}.deb`);
  const index = `${control}Filename: one.deb\nSize: ${deb.length}\nSHA256: ${digest(deb)}\n`;
  const release = `Date: ${new Date().toUTCString()}\nSHA256:\n ${digest(index)} ${index.length} Packages\n`;
  const served = new Map(
    Object.entries({ 'one.deb': deb, Packages: index, InRelease: gpg(['--clearsign'], release) }),
  );
  const server = createServer(({ url = '' }, response) => {
    const body = served.get(path.relative('/flat', url));
    response.writeHead(body === undefined ? 404 : 200).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/flat`;
}
