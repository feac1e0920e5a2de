import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { exitCodeOf } from '../../../base/errors.ts';
import { createProgram } from '../../../interface/cli/program.ts';
import { COMMANDS } from '../../../program/commands.ts';
import { makeSandbox } from '../../../testing/sandbox.ts';
import { placesIn } from '../membership.ts';

test('k3s kubeconfig prints the access of this node with the address that was asked for', async (t) => {
  const { environment, paths } = makeSandbox(t);
  const said = { stdout: '', stderr: '' };
  const program = createProgram(COMMANDS, {
    environment,
    paths,
    print: (stream, text) => {
      said[stream] += text;
    },
  });
  const kubeconfig = (...argv: string[]) => program(['k3s', 'kubeconfig', ...argv]);
  await assert.rejects(kubeconfig(), { code: 'k3s.no-access' });

  const { kubeconfig: file } = placesIn(paths);
  mkdirSync(path.dirname(file), { recursive: true });
  const written = (server: string) => `clusters:\n- cluster:\n    ${server}\n  name: default\n`;
  writeFileSync(file, written('server: https://127.0.0.1:6443'));
  for (const [address, host] of [
    ['lab.example', 'lab.example:6443'],
    ['[2001:db8::7]:7000', '[2001:db8::7]:7000'],
  ] as const) {
    said.stdout = '';
    await kubeconfig('--server', address);
    assert.equal(said.stdout, written(`server: https://${host}\n    tls-server-name: k3s`));
  }
  assert.equal(said.stderr, '');
  for (const wrong of ['', 'a b', 'https://lab.example', 'a\n  token: x']) {
    await assert.rejects(kubeconfig('--server', wrong), (error) => exitCodeOf(error) === 2, wrong);
  }
});
