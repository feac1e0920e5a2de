import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { ALL_LAYERS } from '../../image-layers/layers.ts';
import { describeMistake } from '../../settings/mistakes.ts';
import { checkDefinition, loadDefinition } from './load.ts';

function said(definition: object): string {
  const checked = checkDefinition(
    Buffer.from(
      JSON.stringify(definition).replace(
        /[^ -~]/g,
        (it) => `\\u${it.charCodeAt(0).toString(16).padStart(4, '0')}`,
      ),
    ),
  );
  return 'mistakes' in checked ? checked.mistakes.map((it) => describeMistake('f', it)).join('\n') : '';
}

test('a path may have spaces, backslashes and any letters; what it may not have is named', () => {
  const withPath = (name: string) => said({ files: [{ path: `/etc/${name}`, text: 'x' }] });
  for (const name of ['a\\x2db.mount', 'Wi-Fi (B\u00fcro) #2.conf', '\u6709\u7ebf 1', 'a~', '\u{1f4e1}'])
    assert.equal(withPath(name), '');
  for (const [name, cause] of [
    ['a\tb', /a tab \(U\+0009\)/],
    ['a\nb', /a line break/],
    ['a\u00a0b', /a no-break space/],
    ['a\u200bb', /invisible character \(U\+200B\)/],
    ['a ', /a trailing space/],
    ['.wh.passwd', /\.wh\./],
    ['\u00fc'.repeat(128), /at most 255 bytes/],
  ] as const)
    assert.match(withPath(name), cause);
});

test('seed.user may be the name of a group, but not the account of a program', () => {
  for (const user of ['operator', 'staff', 'admin', 'clusteros', 'clusteros-admin'])
    assert.equal(said({ seed: { user } }), '');
  const ofLayers = ALL_LAYERS.flatMap(({ users = [] }) => users.map(({ name }) => name));
  for (const user of ['slurm', 'backup', 'nobody', '_apt', 'systemd-network', ...ofLayers])
    assert.match(said({ seed: { user } }), /seed.user: expected another name: the image uses this one/, user);
});

test('accounts and groups that a node would not create are mistakes of the definition', () => {
  assert.equal(said({ users: [{ name: 'anna', groups: ['sudo', 'k3s-admin', 'students'] }] }), '');
  assert.match(said({ users: [{ name: 'backup' }] }), /users\[0\].name: .* has a user backup/);
  assert.match(said({ users: [{ name: 'anna', groups: ['a', 'staff'] }] }), /groups\[1\]: .* a group staff/);
  assert.match(said({ users: [{ name: 'anna' }], seed: { user: 'anna' } }), /anna is seed.user/);
});

test('a time zone is one that images have, and a near one is suggested', () => {
  for (const timezone of ['UTC', 'US/Pacific', 'Asia/Calcutta', 'Etc/GMT+5', 'America/Argentina/Salta'])
    assert.equal(said({ seed: { timezone } }), '');
  for (const timezone of ['America/New_Yrok', 'america/new_york', 'New York', 'Europe/New_York'])
    assert.match(said({ seed: { timezone } }), /such as America\/New_York/);
  for (const timezone of ['America', 'PST', 'UTC+1', 'CEST', ''])
    assert.match(said({ seed: { timezone } }), /expected a time zone/);
  for (const timezone of Intl.supportedValuesOf('timeZone')) assert.equal(said({ seed: { timezone } }), '');
});

test('a host name that the node would replace is refused', () => {
  for (const hostname of ['localhost', 'ubuntu', 'ip6-localhost'])
    assert.match(said({ seed: { hostname } }), /another host name/);
  assert.equal(said({ seed: { hostname: 'ubuntu-1' } }), '');
});

test('every definition in examples is valid', async () => {
  const folder = path.join(import.meta.dirname, '../../examples');
  const names = readdirSync(folder).filter((name) => name.endsWith('.yaml') && name !== 'machines.yaml');
  assert.ok(names.length >= 3);
  for (const name of names) await loadDefinition(path.join(folder, name));
});
