import assert from 'node:assert/strict';
import { chmodSync } from 'node:fs';
import * as path from 'node:path';
import { type TestContext, test } from 'node:test';
import { makeSandbox } from '../../testing/sandbox.ts';
import { wg } from './wg-program.ts';

/** An environment in which `wg` is this script. */
function withScript(t: TestContext, script: string): Record<string, string> {
  const file = makeSandbox(t).put('bin/wg', `#!/bin/sh\n${script}\n`);
  chmodSync(file, 0o755);
  return { PATH: `${path.dirname(file)}:/usr/bin:/bin` };
}

test('wg gets pipes as its input and outputs, which AppArmor does not mediate', async (t) => {
  const environment = withScript(t, 'for n in 0 1 2; do readlink /proc/$$/fd/$n; done');
  assert.match((await wg([], { environment })).stdout, /^(pipe:\[\d+\]\n){3}$/);
});

test('wg reads a configuration larger than a pipe by name, and its answer comes back whole', async (t) => {
  const environment = withScript(t, 'cat "$3"; echo "refused $2" >&2; exit 1');
  const input = '[Peer]\n'.repeat(50_000);
  const ended = await wg(['syncconf', 'a b;$x', '/dev/stdin'], { environment, input });
  assert.deepEqual(ended, { code: 1, stdout: input, stderr: 'refused a b;$x\n' });
});

test('a missing wg is reported with its package', async () => {
  // Often enough to lose a race between the shell and the readers of its pipes.
  for (let round = 0; round < 30; round += 1)
    await assert.rejects(wg([], { environment: { PATH: '/nowhere' } }), { code: 'mesh.missing' });
});
