import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import * as path from 'node:path';
import { test } from 'node:test';
import { run } from '../build/host.ts';
import { machinesIn } from './inventory.ts';

test('machines of the inventory are reached as in a rollout, with its stored host keys', async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'inventory-test.'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const at = (name: string) => path.join(folder, name);
  // Rollout takes it from the ssh-agent, and so does the provider.
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', 'a passphrase', '-f', at('locked')]);
  writeFileSync(
    at('machines.yaml'),
    `user: admin
machines:
  - {host: near, key: locked}
  - {host: 10.0.0.2, port: 2200, name: far, jump: "ops@gate:2222"}
`,
  );
  const known = [
    'near ssh-ed25519 NEAR',
    '[gate]:2222 ssh-ed25519 GATE',
    '10.0.0.2:2200-through-gate ssh-ed25519 FAR',
  ];
  writeFileSync(at('machines.known_hosts'), `${known.join('\n')}\n`);
  assert.deepEqual(await machinesIn(at('machines.yaml')), {
    near: { connection: { host: 'near', port: 22, user: 'admin', hostKey: 'ssh-ed25519 NEAR' } },
    far: {
      connection: {
        ...{ host: '10.0.0.2', port: 2200, user: 'admin', hostKey: 'ssh-ed25519 FAR' },
        proxy: { host: 'gate', port: 2222, user: 'ops', hostKey: 'ssh-ed25519 GATE' },
      },
    },
  });
  writeFileSync(at('machines.known_hosts'), `${known[0]}\n`);
  await assert.rejects(machinesIn(at('machines.yaml')), /has no host key for .*rollout check/);
});
