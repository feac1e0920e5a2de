/** An earlier release as it was: its sources from git, set up by its own set-up, with its own Node. */
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import * as path from 'node:path';
import { run } from '../../build/host.ts';
import { cacheEnvironment, lastEvent, ROOT, type TestImage } from '../images.ts';

const LIMIT_MS = 20 * 60_000;

export interface Release {
  readonly folder: string;
  /** Its `clusteros-build`. @returns stdout */
  build(cwd: string, ...words: readonly string[]): Promise<string>;
  /** Of the target docker. */
  image(cwd: string, ...flags: readonly string[]): Promise<TestImage>;
}

/** @throws OperatorError `command.failed` in a clone without this commit */
export async function release(commit: string): Promise<Release> {
  const folder = path.join(ROOT, '.cache', 'releases', commit);
  if (!existsSync(folder)) {
    const [work, tar] = [`${folder}.new`, `${folder}.tar`];
    mkdirSync(work, { recursive: true });
    await run(['git', 'archive', '--output', tar, commit], { cwd: ROOT });
    await run(['tar', '--extract', '--file', tar, '--directory', work]);
    rmSync(tar);
    renameSync(work, folder);
  }
  const { NODE_TEST_CONTEXT: _, NODE_COMPILE_CACHE: __, ...own } = process.env;
  const env = Object.fromEntries(Object.entries(own).filter(([name]) => !name.startsWith('CLUSTEROS_')));
  const start = async (cwd: string, script: string, words: readonly string[]) => {
    const argv = [process.execPath, path.join(folder, 'bin', script), ...words];
    const state = { XDG_STATE_HOME: path.join(folder, '.state') };
    return (await run(argv, { cwd, env: { ...env, ...state, ...cacheEnvironment() }, timeoutMs: LIMIT_MS }))
      .stdout;
  };
  await start(folder, 'setup.mjs', []);
  const build = (cwd: string, ...words: readonly string[]) => start(cwd, 'clusteros-build.mjs', words);
  const IMAGE = ['image', '--json', '--base', 'debian-13', '--target', 'docker'];
  return { folder, build, image: async (cwd, ...flags) => lastEvent(await build(cwd, ...IMAGE, ...flags)) };
}
