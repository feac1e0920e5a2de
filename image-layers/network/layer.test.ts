import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { KEPT_NETWORK_CONFIG } from '../../agent/node/seed/names.ts';
import { CLOUD_SEED } from '../../firstboot/cloud-config.ts';
import { AGENT_PATH } from '../agent/layer.ts';
import { network } from './layer.ts';

const OWN = '/etc/netplan/50-clusteros.yaml';
const FIXED = 'ethernets: {eno1: {addresses: [192.168.1.5/24]}}\n';
const MAIN = path.join(import.meta.dirname, '../../agent/main.ts');

/** The image's script and the real agent in a folder. In the place of netplan: one that refuses the word bogus. */
function machine(t: TestContext) {
  const root = mkdtempSync(path.join(tmpdir(), 'network.'));
  t.after(() => rmSync(root, { recursive: true, force: true }));
  const at = (place: string) => path.join(root, place);
  const put = (place: string, text: string) => {
    mkdirSync(path.dirname(at(place)), { recursive: true });
    writeFileSync(at(place), text, { mode: 0o700 });
  };
  const read = (place: string) => (existsSync(at(place)) ? readFileSync(at(place), 'utf8') : undefined);
  const stub = (name: string, text: string) =>
    put(`bin/${name}`, `#!/bin/sh\necho ${name} >>${at('run/calls')}\n${text}\n`);
  stub('node-agent', `exec '${process.execPath}' '${MAIN}' "$@"`);
  stub('udevadm', '');
  stub(
    'netplan',
    `! grep -qs bogus ${at(OWN)} || { printf 'f:1:1: Error in network definition: bogus\\npassword: swordfish\\n'; exit 1; }`,
  );
  const { text = '' } = network.files.find((file) => file.path.endsWith('/apply-network-config')) ?? {};
  put(
    'apply',
    text.replaceAll(AGENT_PATH, 'node-agent').replaceAll(/(?<![\w/}])\/(run|var|etc)\//g, `${root}/$1/`),
  );
  put('var/lib/cloud/.here', '');
  const boot = (config?: string) => {
    rmSync(at('run'), { recursive: true, force: true });
    put('run/calls', '');
    if (config !== undefined) put(`${CLOUD_SEED}/network-config`, config);
    const { status, stderr } = spawnSync(at('apply'), { env: { PATH: `${at('bin')}:/usr/bin:/bin` } });
    assert.equal(status, 0, String(stderr));
    return { calls: read('run/calls'), refused: read('run/clusteros/network-refused'), own: read(OWN) };
  };
  return { at, put, read, boot };
}

test('a seed that leaves it to DHCP starts no program', (t) => {
  const found = machine(t).boot('# DHCP\nversion: 2\nethernets: {}\n');
  assert.deepEqual(found, { calls: '', refused: undefined, own: undefined });
});

test('a network-config is for root alone, hidden from cloud-init, and outlives seed and root', (t) => {
  const it = machine(t);
  const { own } = it.boot(FIXED);
  assert.match(own ?? '', /192\.168\.1\.5/);
  assert.doesNotMatch(it.read(`${CLOUD_SEED}/network-config`) ?? '', /eno1/);
  for (const file of [OWN, KEPT_NETWORK_CONFIG]) assert.equal(statSync(it.at(file)).mode & 0o077, 0, file);
  assert.doesNotMatch(it.boot(FIXED).calls ?? '', /node-agent/);
  rmSync(it.at('etc'), { recursive: true });
  assert.equal(it.boot().own, own);
  assert.equal(it.boot('version: 2\nethernets: {}\n').own, undefined);
});

test('a refused network-config leaves its cause without a password, until the copy is corrected', (t) => {
  const it = machine(t);
  const bad = 'ethernets: {eno1: {bogus: 1}}\n';
  for (const { own, refused = '' } of [it.boot(bad), it.boot()]) {
    assert.equal(own, undefined);
    assert.match(refused, /^network-config:1:20: .*unknown key.*\nnetplan: .*bogus\n$/);
  }
  it.put(KEPT_NETWORK_CONFIG, FIXED);
  const { own, refused } = it.boot(bad);
  assert.deepEqual([own?.includes('192.168.1.5'), refused], [true, undefined]);
  assert.match(it.boot('openvswitch: {}\n').refused ?? '', /^network-config:1:1: .*Open vSwitch/);
  assert.equal(it.read(OWN), undefined);
});
