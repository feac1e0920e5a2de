import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { PORT_SETTINGS } from '../../agent/base/config/ports.ts';
import { DEFAULT_SETTINGS, settingFields, settingsSchema } from '../../agent/base/config/settings.ts';
import { keysBelow } from '../../settings/check.ts';
import { valueAt } from '../../settings/mistakes.ts';
import { checkDefinition } from './load.ts';
import { definitionSchema, jsonSchemaText } from './schema.ts';
import { definitionTemplate } from './template.ts';

function settingsOf(text: string | Uint8Array) {
  const result = checkDefinition(Buffer.from(text));
  assert.ok('settings' in result, JSON.stringify(result));
  return result.settings;
}

test('the JSON Schema for editors is up to date (else: npm run schema)', () => {
  const file = path.join(import.meta.dirname, 'cluster.schema.json');
  assert.equal(readFileSync(file, 'utf8'), jsonSchemaText());
});

test('the definition from init equals the default with a name', () => {
  const text = definitionTemplate('lab', '../x.json');
  assert.deepEqual(settingsOf(text), { ...definitionSchema.parse({}), name: 'lab' });
  assert.match(text, /^# yaml-language-server: \$schema=\.\.\/x\.json\n/);
});

test('every setting in the definition from init can be uncommented', () => {
  const text = definitionTemplate('lab', '../x.json');
  const uncommented = text.replace(/^# ( *(?:# |[a-z0-9_]+(?:-[a-z]+)?:|-| +W))/gm, '$1');
  const settings = settingsOf(uncommented);
  assert.deepEqual(settings.packages, ['htop']);
  assert.deepEqual(settings.files, [{ path: '/etc/motd', mode: '0644', text: 'Welcome.\n' }]);
  for (const key of Object.keys(definitionSchema.shape))
    assert.match(uncommented, new RegExp(`^${key}:`, 'm'));
});

test('every example of a definition is valid', () => {
  const folder = path.join(import.meta.dirname, '..', '..', 'examples');
  const names = readdirSync(folder).filter((name) => /^(?!machines).*\.yaml$/.test(name));
  assert.ok(names.length >= 3);
  for (const name of names) settingsOf(readFileSync(path.join(folder, name)));
});

test('the agent accepts the node settings of a definition', () => {
  const { node, name } = settingsOf('name: lab\nnode: {mesh: {port: 5182}, consensus: {expect: 3}}');
  const settings = settingsSchema.parse({ cluster: { name }, ...node });
  assert.equal(settings.mesh.port, 5182);
  assert.equal(settings.consensus.expect, 3);
  assert.equal(settings.cluster.name, 'lab');
});

test('node: accepts every node setting except names, accounts and the order to begin', () => {
  const own = settingFields().map(({ path }) => path.join('.'));
  const below = own.filter((name) => {
    const path = name.split('.');
    return keysBelow(definitionSchema, ['node', ...path.slice(0, -1)]).includes(path.at(-1) ?? '');
  });
  assert.deepEqual(
    own.filter((name) => !below.includes(name)),
    ['name', 'cluster.name', 'consensus.bootstrap', 'users'],
  );
  const text = 'node: {firewall: {open: [tcp/80]}, roles: {lease: 20}, metrics: {port: 9000}}';
  assert.deepEqual(settingsOf(text).node.firewall.open, ['tcp/80']);
});

test('the table of ports has every port setting with its default', () => {
  const ports = settingFields().filter(({ path }) => path.at(-1)?.endsWith('port'));
  assert.deepEqual(
    ports.map(({ path }) => path.join('.')).sort(),
    // No node listens on the port of the mail relay.
    [...PORT_SETTINGS.map(({ path }) => path.join('.')), 'mail.port'].sort(),
  );
  for (const { path, port } of PORT_SETTINGS) assert.equal(valueAt(DEFAULT_SETTINGS, path), port);
});
