import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { programs } from '../../base/host.ts';
import { lanAuthorityCertificate } from '../../cluster/consensus/certificates/lan-authority.ts';
import { makeSandbox } from '../../testing/sandbox.ts';
import { lanAuthority } from './authority.ts';
import { currentCertificate, judgeOwn } from './certificate.ts';

const authority = lanAuthority(Buffer.alloc(32, 7));
const subject = {
  commonName: 'lab.local',
  dnsNames: ['lab.local', 'alpha.lab.local'],
  addresses: ['192.168.1.5', 'fd00::5'],
};
const NOW = new Date('2026-12-20T12:00:00Z');
const later = (days: number) => new Date(NOW.getTime() + days * 86_400_000);

test('every node prints the same authority, and another key has another', () => {
  const shown = lanAuthorityCertificate(authority, ['lab.local']);
  assert.equal(lanAuthorityCertificate(lanAuthority(Buffer.alloc(32, 7)), ['lab.local']), shown);
  const ca = new X509Certificate(shown);
  assert.ok(ca.ca && ca.verify(ca.publicKey));
  const other = new X509Certificate(
    lanAuthorityCertificate(lanAuthority(Buffer.alloc(32, 8)), ['lab.local']),
  );
  assert.notEqual(other.fingerprint256, ca.fingerprint256);
});

test('a certificate stays until its names, its key or the date require another', () => {
  const first = currentCertificate(undefined, authority, subject, NOW);
  assert.equal(currentCertificate(first, authority, subject, later(200)), first);
  assert.notEqual(currentCertificate(first, authority, subject, later(300)), first);
  // The clock was years ahead when it was made.
  assert.notEqual(currentCertificate(first, authority, subject, later(-3_000)), first);
  assert.notEqual(
    currentCertificate(first, authority, { ...subject, addresses: ['192.168.1.6', 'fd00::5'] }, NOW),
    first,
  );
  assert.notEqual(currentCertificate(first, lanAuthority(Buffer.alloc(32, 8)), subject, NOW), first);
  assert.notEqual(currentCertificate('cut off', authority, subject, NOW), first);
});

test('OpenSSL accepts the names of the cluster and none outside its domain', async (t) => {
  const { folder } = makeSandbox(t);
  writeFileSync(`${folder}/ca.pem`, lanAuthorityCertificate(authority, ['lab.local']));
  const verify = async (dnsNames: readonly string[], ...more: readonly string[]) => {
    const leaf = currentCertificate(undefined, authority, { ...subject, dnsNames }, new Date());
    writeFileSync(`${folder}/leaf.pem`, leaf);
    const files = ['-CAfile', `${folder}/ca.pem`, ...more, `${folder}/leaf.pem`];
    return (await programs.run(['openssl', 'verify', '-x509_strict', '-purpose', 'sslserver', ...files]))
      .code;
  };
  assert.equal(await verify(subject.dnsNames, '-verify_hostname', 'alpha.lab.local'), 0);
  assert.equal(await verify(subject.dnsNames, '-verify_ip', '192.168.1.5'), 0);
  assert.notEqual(await verify(['bank.example']), 0);
});

test('an own certificate needs its key in the same file', () => {
  const pem = currentCertificate(undefined, authority, subject, NOW);
  const [certificate = '', key = ''] = pem.split(/(?=-----BEGIN PRIVATE)/);
  assert.deepEqual(judgeOwn(pem), { until: new Date('2028-01-20T12:00:00Z') });
  assert.deepEqual(judgeOwn(key), { reason: 'it contains no PEM certificate' });
  assert.match(JSON.stringify(judgeOwn(certificate)), /no unencrypted PEM private key/);
  const other = currentCertificate(undefined, authority, subject, NOW).split(/(?=-----BEGIN PRIVATE)/)[1];
  assert.match(JSON.stringify(judgeOwn(certificate + other)), /does not match/);
});
