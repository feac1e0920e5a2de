/** An operator's folder: definition, keys, images and bundles, all made by the real commands. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import type { TestContext } from 'node:test';
import { parse, stringify } from 'yaml';
import { run, tryRun } from '../../build/host.ts';
import { buildWithCli, cacheEnvironment, cli } from '../images.ts';

export interface Project {
  readonly folder: string;
  /** @param changes keys of the definition, for this build only @returns the artifact */
  build(name: string, target: string, changes?: object): Promise<string>;
  /** `clusteros-build` */
  tool(...words: string[]): Promise<{ exitCode: number; stdout: string; stderr: string }>;
}

export const LIMIT_MS = 30 * 60_000;

export async function createProject(parent: string): Promise<Project> {
  const cwd = path.join(parent, 'clusteros');
  mkdirSync(cwd, { recursive: true });
  await run(cli('init'), { cwd });
  await run(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', 'id'], { cwd });
  const definition = parse(readFileSync(path.join(cwd, 'cluster.yaml'), 'utf8'));
  return {
    folder: cwd,
    async build(name, target, changes = {}) {
      writeFileSync(path.join(cwd, `${name}.yaml`), stringify({ ...definition, ...changes }));
      const args = ['--definition', `${name}.yaml`, '--base', 'debian-13', '--target', target];
      return (await buildWithCli({ cwd, args, output: path.join(cwd, name) })).image;
    },
    tool: (...words) => tryRun(cli(...words), { cwd, env: cacheEnvironment(), timeoutMs: LIMIT_MS }),
  };
}

/** A project that goes with the test. */
export function projectOf(t: Pick<TestContext, 'after'>): Promise<Project> {
  const parent = mkdtempSync('/var/tmp/cos-upgrade-');
  t.after(() => rmSync(parent, { recursive: true, force: true }));
  return createProject(parent);
}
