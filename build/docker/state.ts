/** Files of a quick cluster on this machine: its seed, which carries the key, and its compose file. */
import { randomBytes } from 'node:crypto';
import * as path from 'node:path';
import { parse } from 'yaml';
import { readClusterKey } from '../../firstboot/secrets.ts';
import { type SeedInput, seedFiles } from '../../firstboot/seed.ts';
import { AGENT_STATE } from '../../image-layers/base/state.ts';
import { files, thisMachine } from '../host.ts';
import type { Engine } from './engine.ts';

/** Private, and the same from every folder that commands are given in. */
export function stateFolderOf(
  cluster: string,
  env: Readonly<Record<string, string | undefined>> = thisMachine.environment(),
): string {
  const state = env.XDG_STATE_HOME?.startsWith('/')
    ? env.XDG_STATE_HOME
    : path.join(env.HOME || thisMachine.homedir(), '.local', 'state');
  return path.join(state, 'clusteros', 'docker', cluster);
}

export function seedFolderOf(folder: string): string {
  return path.join(folder, 'seed');
}

function keyFileIn(folder: string): string {
  return path.join(seedFolderOf(folder), 'clusteros', 'cluster.key');
}

/** What a seed that was laid out gives its nodes. */
export async function readSeed(folder: string): Promise<{ key: string; name?: string; expect?: number }> {
  const settings = parse(await files.readText(path.join(seedFolderOf(folder), 'clusteros', 'node.yaml')));
  const key = await readClusterKey(keyFileIn(folder));
  return { key, name: settings?.cluster?.name, expect: settings?.consensus?.expect };
}

/** Where the seed has lost its key, copy the one that a node holds. @returns whether it did */
export async function recoverKey(engine: Engine, folder: string, container: string): Promise<boolean> {
  const file = keyFileIn(folder);
  if (await files.exists(file)) return false;
  await files.makeFolder(folder, 0o700);
  await files.makeFolder(path.dirname(file));
  return (await engine.try(['cp', `${container}:${AGENT_STATE}/cluster.key`, file])).exitCode === 0;
}

interface SeedWish {
  readonly clusterName: string;
  readonly nodes: number;
  /** The operator's key; undefined: one is made, for this cluster alone. */
  readonly keyFile: string | undefined;
  /** Nodes may exist: those that come later get the settings of the first. */
  readonly begun: boolean;
}

/**
 * Lay out the seed. A cluster that has a key keeps it.
 *
 * @returns `fresh`: it had none
 */
export async function prepareSeed(
  folder: string,
  { clusterName, nodes, keyFile, begun }: SeedWish,
): Promise<{ readonly fresh: boolean }> {
  const seed = seedFolderOf(folder);
  const keyInSeed = keyFileIn(folder);
  const fresh = !(await files.exists(keyInSeed));
  if (!fresh && begun) return { fresh };
  await files.makeFolder(folder, 0o700);
  const given = fresh ? keyFile : keyInSeed;
  const clusterKey = given === undefined ? randomBytes(32).toString('base64') : await readClusterKey(given);
  const input: SeedInput = {
    clusterName,
    user: 'clusteros',
    authorizedKeys: [],
    timezone: 'UTC',
    network: 'dhcp',
    clusterKey,
    // So that there is one cluster from the beginning, however fast the containers start.
    expect: nodes,
    join: [],
  };
  // The rest is for cloud-init, which a container has no use for. The key comes last: with it the seed is whole.
  const own = seedFiles(input).filter(({ path: name }) => name.startsWith('clusteros/'));
  for (const { path: name, text } of own.reverse())
    await files.writeAtomic(path.join(seed, name), text, 0o600);
  return { fresh };
}
