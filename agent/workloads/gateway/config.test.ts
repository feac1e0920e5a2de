import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import * as http from 'node:http';
import * as https from 'node:https';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { DEFAULT_SETTINGS, settingsSchema } from '../../base/config/settings.ts';
import { clock, programs, tcp } from '../../base/host.ts';
import { lanAuthorityCertificate } from '../../cluster/consensus/certificates/lan-authority.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { lanAuthority } from './authority.ts';
import { currentCertificate } from './certificate.ts';
import { doorsOf, renderConfig } from './config.ts';

const authority = lanAuthority(Buffer.alloc(32, 7));
const subject = { commonName: 'lab.local', dnsNames: ['lab.local'], addresses: ['127.0.0.1'] };

test('a service is forwarded to the address that moves with its role', () => {
  const { mesh } = DEFAULT_SETTINGS;
  const expose = { page: 443, 'k3s-api': 6443 };
  const doors = doorsOf({ mesh, expose }, false);
  assert.deepEqual(
    doors.map(({ port, to }) => [port, to]),
    [
      [443, '10.42.255.1:80'],
      [6443, '10.42.255.3:6443'],
    ],
  );
  const names = doorsOf({ mesh, expose }, true).map(({ name }) => name);
  assert.deepEqual(names, ['page'], 'on its servers k3s has the port itself');
});

test('an exposed port that something else uses is refused with the name of its owner', () => {
  const read = settingsSchema.safeParse({ expose: { page: 7946, 'k3s-api': 22 } });
  assert.deepEqual(
    read.error?.issues.map(({ path, message }) => [path.join('.'), message]),
    [
      ['expose.page', 'expected another port: 7946 belongs to gossip.port'],
      ['expose.k3s-api', 'expected another port: 22 belongs to SSH'],
    ],
  );
  assert.ok(!settingsSchema.safeParse({ expose: { page: 443, 'k3s-api': 443 } }).success);
});

test('HAProxy ends TLS, and a client waits while the service is on its way', async (t) => {
  const { folder } = makeSandbox(t);
  const [web, service] = [await freePort(), await freePort()];
  const certificate = `${folder}/certificate.pem`;
  writeFileSync(certificate, currentCertificate(undefined, authority, subject, new Date()));
  const doors = [{ name: 'page', port: web, to: `127.0.0.1:${service}` }] as const;
  const config = `${folder}/haproxy.cfg`;
  writeFileSync(config, renderConfig(doors, ['127.0.0.1', '127.0.0.2'], certificate));
  const checked = await programs.run(['/usr/sbin/haproxy', '-c', '-f', config]);
  assert.deepEqual([checked.code, /WARNING|ALERT/.test(checked.stderr)], [0, false], checked.stderr);
  await startProxy(t, config, web);

  const ca = lanAuthorityCertificate(authority, ['lab.local']);
  const answer = new Promise<string>((resolve, reject) => {
    const request = https.get({ host: '127.0.0.1', port: web, ca, agent: false }, async (response) => {
      resolve(`${response.statusCode} ${(await response.toArray()).join('')}`);
    });
    request.on('error', reject);
    // Nobody serves yet: the holder comes once the request is on its way.
    request.on('finish', () => {
      const holder = http.createServer((_, response) => void response.end('ok'));
      t.after(() => holder.close());
      setTimeout(() => holder.listen(service, '127.0.0.1'), 300);
    });
  });
  assert.equal(await answer, '200 ok');
});

/** Returns when it accepts connections. */
async function startProxy(t: TestContext, config: string, port: number): Promise<void> {
  const proxy = spawn('/usr/sbin/haproxy', ['-db', '-f', config], { stdio: 'ignore' });
  t.after(async () => {
    if (proxy.exitCode === null && proxy.kill()) await once(proxy, 'exit');
  });
  for (;;) {
    assert.equal(proxy.exitCode, null, 'HAProxy ended');
    if ((await tcp.refusal('127.0.0.1', port, 1_000)) === undefined) return;
    await clock.pause(20);
  }
}

async function freePort(): Promise<number> {
  const server = http.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}
