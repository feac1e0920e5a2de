/** Every room of the source tree stands on rooms before it: an import goes down. Tests may import anything. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';

const wing = (name, rooms) => rooms.split(' ').map((room) => `agent/${name}/${room}`);

/** From the ground up. */
const ROOMS = [
  'settings',
  // What everything stands on.
  ...wing(
    'base',
    'errors.ts log.ts paths.ts plural.ts last-result.ts wall-time.ts version.ts config records media host host.ts',
  ),
  ...wing('base', 'own-record.ts systemd.ts terminal'),
  // One node: who it is, what its seed says, how it is installed.
  ...wing('node', 'identity seed status release slots installer'),
  // One cluster of many nodes.
  ...wing('cluster', 'engine time etcd genesis gossip timers registry discovery events admission'),
  ...wing('cluster', 'cluster-key consensus mesh accounts settings'),
  // What runs a workload, without knowing any.
  ...wing('runtime', 'contract roles node-workloads replica core'),
  // Operators.
  ...wing('interface', 'operations api metrics console cli'),
  ...['agent/workloads', 'agent/program', 'agent/main.ts'],

  // The builder.
  ...['build/errors.ts', 'build/both-or-neither.ts', 'build/file-systems.ts', 'build/secrets.ts'],
  ...['build/host', 'build/host.ts', 'build/may-write.ts', 'build/private-file.ts'],
  ...['build/cache', 'build/cache.ts', 'build/flash', 'build/doctor', 'qemu', 'firstboot', 'image-layers'],
  ...['build/definition', 'build/progress.ts', 'build/events.ts', 'packer', 'build/rootfs'],
  ...[
    'build/assemble',
    'build/large-files.ts',
    'build/program-file.ts',
    'build/agent',
    'build/notebooks',
    'build/trust',
    'build/output.ts',
  ],
  ...[
    'build/render',
    'build/engines.ts',
    'build/artifact.ts',
    'build/pipeline.ts',
    'build/release.ts',
    'build/docker',
    'build/rollout',
    'build/outdated',
  ],
  ...['build/cli', 'build/main.ts', 'pulumi'],

  ...['test', 'bench'],
];

/** File to the rooms above it that it may import from, with the reason. */
const EXCEPTIONS: Readonly<Record<string, { readonly rooms: readonly string[]; readonly reason: string }>> = {
  'agent/cluster/engine/resources.ts': {
    rooms: ['agent/cluster/timers', 'agent/cluster/registry'],
    reason: 'it lists the type of every value, and each type stands beside the code that makes the value',
  },
};

const ROOT = path.join(import.meta.dirname, '..');
const SOURCES = [
  '{agent,build,settings,qemu,firstboot,image-layers,packer,test,bench}/**/*.{ts,tsx}',
  'pulumi/*.ts',
];
const IMPORT = /(?:^(?:import|export)\s[^;]*?from |\bawait import\()'(\.[^']+\.tsx?)'/gms;

function roomOf(file: string): string {
  return ROOMS.find((room) => `${file}/`.startsWith(`${room}/`)) ?? file;
}

function isSource(file: string): boolean {
  return /\.tsx?$/.test(file) && !file.endsWith('.test.ts') && !file.includes('/testing/');
}

test('imports go down from room to room', () => {
  const wrong: string[] = [];
  const needed = new Set<string>();
  for (const file of globSync(SOURCES, { cwd: ROOT }).filter(isSource)) {
    const from = ROOMS.indexOf(roomOf(file));
    if (from < 0) wrong.push(`${file}: its room is not in the list`);
    for (const [, name = ''] of readFileSync(path.join(ROOT, file), 'utf8').matchAll(IMPORT)) {
      const room = roomOf(path.join(path.dirname(file), name));
      if (ROOMS.indexOf(room) <= from) continue;
      if (EXCEPTIONS[file]?.rooms.includes(room)) needed.add(`${file} ${room}`);
      else wrong.push(`${file} imports ${name}, which is above it`);
    }
  }
  assert.deepEqual(wrong, []);
  const allowed = Object.entries(EXCEPTIONS).flatMap(([file, { rooms }]) =>
    rooms.map((room) => `${file} ${room}`),
  );
  assert.deepEqual([...needed].sort(), allowed.sort(), 'an exception that nobody needs');
});

test('no file of the agent outside workloads/ imports a particular workload', () => {
  const wrong = globSync('agent/**/*.ts', { cwd: ROOT })
    .filter((file) => isSource(file) && !file.startsWith('agent/workloads/'))
    .flatMap((file) =>
      importsOf(file)
        .filter((name) => /^agent\/workloads\/.+\//.test(name))
        .map((name) => `${file} imports ${name}`),
    );
  assert.deepEqual(wrong, []);
});

test('no file imports itself by way of others, not even for types', () => {
  const files = globSync(SOURCES, { cwd: ROOT }).filter(isSource);
  const imports = new Map(files.map((file) => [file, importsOf(file)]));
  // What imports nothing that is left cannot be part of a circle.
  for (let before = Number.POSITIVE_INFINITY; imports.size < before; ) {
    before = imports.size;
    for (const [file, names] of imports) if (!names.some((name) => imports.has(name))) imports.delete(file);
  }
  assert.deepEqual([...imports.keys()], []);
});

function importsOf(file: string): string[] {
  const text = readFileSync(path.join(ROOT, file), 'utf8');
  return [...text.matchAll(IMPORT)].map(([, name = '']) => path.join(path.dirname(file), name));
}
