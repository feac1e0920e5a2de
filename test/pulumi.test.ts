// needs: cpu 0.6, heavy
/** `pulumi/` has npm packages of its own: its tests run in a process of their own, when these are installed. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import * as path from 'node:path';
import { test } from 'node:test';
import { ensureNpmPackages } from '../bin/npm-packages.mjs';
import { howMany } from './depth.ts';

const ROOT = path.join(import.meta.dirname, '..');
const HOSTS = howMany(1, 3, 'hosts that a program of Pulumi makes one cluster', 1);

test('the Pulumi components have sound types and pass their tests', async () => {
  await ensureNpmPackages(path.join(ROOT, 'pulumi'));
  run('node_modules/typescript/bin/tsc', '--noEmit', '--project', 'pulumi');
  run('--test', ...globSync('pulumi/*.test.ts', { cwd: ROOT }));
});

/** @throws AssertionError with all that it said */
function run(...args: readonly string[]): void {
  const { NODE_TEST_CONTEXT: _, ...environment } = process.env;
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: ROOT,
    env: { ...environment, CLUSTEROS_PULUMI_HOSTS: String(HOSTS) },
    encoding: 'utf8',
  });
  assert.equal(status, 0, `${stdout}\n${stderr}`);
}
