import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ALL_LAYERS } from './layers.ts';
import { LIVE_FILES } from './live/layer.ts';

/** The text of each unit that a layer writes, with its drop-ins. */
const UNITS = new Map<string, string>();
for (const { path, text } of [...ALL_LAYERS.flatMap((layer) => layer.files), ...LIVE_FILES]) {
  const name = /\/systemd\/system\/([^/]+?)(\.d\/[^/]+)?$/.exec(path)?.[1];
  if (name !== undefined) UNITS.set(name, `${UNITS.get(name) ?? ''}${text}\n`);
}

function listed(unit: string, key: string): string[] {
  const lines = (UNITS.get(unit) ?? '').matchAll(new RegExp(`^${key}=(.*)$`, 'gm'));
  return [...lines].flatMap(([, names = '']) => names.split(' '));
}

const hasDefaults = (unit: string) => !listed(unit, 'DefaultDependencies').includes('no');
/** A service of a layer that starts after basic.target: systemd.service(5), "Default Dependencies". */
const isLate = (unit: string) =>
  unit.endsWith('.service') && listed(unit, 'Description').length > 0 && hasDefaults(unit);
/** What basic.target waits for: bootup(7). */
const isEarly = (unit: string) =>
  /^(basic|sysinit|sockets|paths|local-fs(-pre)?|swap)\.target$/.test(unit) ||
  (/\.(socket|path)$/.test(unit) && hasDefaults(unit));

test('no ordinary service is ordered before a socket, a path or an early target', () => {
  const pairs = [...UNITS.keys()].flatMap((unit) => [
    ...listed(unit, 'Before').map((then) => ({ first: unit, later: then })),
    ...listed(unit, 'After').map((first) => ({ first, later: unit })),
  ]);
  assert.ok(pairs.some(({ first }) => isLate(first)) && pairs.some(({ later }) => isEarly(later)));
  assert.deepEqual(
    pairs.filter(({ first, later }) => isLate(first) && isEarly(later)),
    [],
  );
});

test('sshd waits for the host key, whatever starts it', () => {
  for (const key of ['Wants', 'After']) {
    assert.ok(listed('ssh.service', key).includes('clusteros-ssh-host-key.service'), key);
  }
});
