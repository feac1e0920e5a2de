import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ipVersion, isUsable, parseIp, sameAddress, sameNetwork } from './ip-address.ts';
import { parseIPv4 } from './ipv4.ts';

test('addresses are read in every spelling, and nothing else is', () => {
  assert.deepEqual(parseIp('10.0.0.255'), { family: 'IPv4', value: 0x0a0000ffn });
  assert.deepEqual(parseIp('::1'), { family: 'IPv6', value: 1n });
  assert.deepEqual(parseIp('::'), { family: 'IPv6', value: 0n });
  assert.equal(parseIp('fd00::a:0:1')?.value, 0xfd000000000000000000000a00000001n);
  assert.ok(sameAddress('FD00:0:0:0:0:0:0:1', 'fd00::1'));
  assert.ok(!sameAddress('10.0.0.1', '10.0.0.2'));
  for (const text of ['', 'x', '10.0.0', '10.0.0.256', 'fe80::1%eth0', ':', '1:2', 'fd00::1::2', 'a.b.c.d']) {
    assert.equal(parseIp(text), undefined, text);
  }
});

test('networks are compared by their bits', () => {
  assert.ok(sameNetwork('10.0.1.1', '10.0.0.1', 23));
  assert.ok(!sameNetwork('10.0.1.1', '10.0.0.1', 24));
  assert.ok(sameNetwork('fd00::1', 'fd00::ffff:1', 64));
  assert.ok(!sameNetwork('fd00::1', '10.0.0.1', 0));
  assert.ok(sameNetwork('1.2.3.4', '9.9.9.9', 0));
});

const ODD: readonly (readonly [
  text: string,
  value: bigint | undefined,
  version: 0 | 4 | 6,
  usable: boolean,
])[] = [
  ['10.0.0.1', 0x0a000001n, 4, true],
  ['100.200.0.10', 0x64c8000an, 4, true],
  ['169.254.0.1', 0xa9fe0001n, 4, true],
  ['0.0.0.0', 0n, 4, false],
  ['127.0.0.1', 0x7f000001n, 4, false],
  ['255.255.255.255', 0xffffffffn, 4, false],
  // Leading zeros have a decimal value, but no version.
  ['010.0.0.1', 0x0a000001n, 0, false],
  ['10.0.0.010', 0x0a00000an, 0, false],
  ['10.00.0.1', 0x0a000001n, 0, false],
  ['::', 0n, 6, false],
  ['::1', 1n, 6, false],
  ['1::', 1n << 112n, 6, true],
  ['FD00::0001', (0xfd00n << 112n) + 1n, 6, true],
  ['fe80::1', (0xfe80n << 112n) + 1n, 6, false],
  ['ff02::1', (0xff02n << 112n) + 1n, 6, false],
  ['1:2:3:4:5:6:7::', 0x0001_0002_0003_0004_0005_0006_0007_0000n, 6, true],
  ['::ffff:10.0.0.1', 0xffff0a000001n, 6, false],
  ['::ffff:a00:1', 0xffff0a000001n, 6, false],
  ['::10.0.0.1', 0x0a000001n, 6, true],
  ['ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.255', 2n ** 128n - 1n, 6, false],
  ...[
    ...[
      '',
      '1',
      '10.1',
      '10.0.0.1.',
      '1.2.3.4.5',
      '10.0.0.256',
      '0010.0.0.1',
      '0x0a.0.0.1',
      '+1.0.0.1',
      '１.0.0.1',
    ],
    ...[' 10.0.0.1', '10.0.0.1 ', '10.0.0.1\n', ' ::1', '::1\n', ':\t:1'],
    ...['10.0.0.1%eth0', 'fe80::1%eth0', 'fe80::1%1', '10.0.0.1:80', '10.0.0.0/8', '[::1]', '::1/128'],
    ...[':', ':::', '1::2::3', '00001::', 'g::', '1:2:3:4:5:6:7', '1:2:3:4:5:6:7:8:9', '1:2:3:4:5:6:7::8'],
    ...['::ffff:010.0.0.1', '::ffff:10.0.0.256', '::ffff:10.0.1', '1:2:3:4:5:6:7:10.0.0.1', '10.0.0.1::'],
  ].map((text) => [text, undefined, 0, false] as const),
];

test('odd spellings get the listed value and version from every reader', () => {
  for (const [text, value, version, usable] of ODD) {
    assert.deepEqual(
      [parseIp(text)?.value, ipVersion(text), isUsable(text), parseIPv4(text)],
      [value, version, usable, version === 4 ? Number(value) : undefined],
      JSON.stringify(text),
    );
  }
});
