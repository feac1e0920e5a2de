/** Three containers of an image with the layer `jupyterhub`, which take logins. */
import { mkdirSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { run } from '../../../build/host.ts';
import { buildWithCli, TEST_IMAGES } from '../../images.ts';
import { settled } from '../forming.ts';
import type { Machine } from '../machines.ts';
import { allIdle, containers } from '../slurm/cluster.ts';
import { eventually } from '../waits.ts';

export const SOON = { deadlineMs: 300_000, everyMs: 1_000 };

export type Classroom = Awaited<ReturnType<typeof classroom>>;

interface Definition {
  readonly layers?: { readonly [name: string]: boolean };
  readonly [setting: string]: unknown;
}

/** @param network the first two numbers of its addresses: `10.98` */
export async function classroom(name: string, network: string, definition: Definition = {}) {
  const folder = path.join(TEST_IMAGES, name);
  mkdirSync(folder, { recursive: true });
  const layers = { ...definition.layers, jupyterhub: true };
  writeFileSync(
    path.join(folder, 'cluster.yaml'),
    JSON.stringify({ base: 'debian-13', ...definition, layers }),
  );
  // PyPI may be behind a proxy with an authority of its own.
  const env = { NODE_EXTRA_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS ?? '' };
  const built = await buildWithCli({ output: folder, cwd: folder, env, args: ['--target', 'docker'] });
  const address = `${network}.200.1`;
  const made = await containers({
    ...{ name, subnet: `${network}.0.0/16`, machines: 3, built, runsPods: 'k3s' in layers },
    settings: { consensus: { expect: 3 }, expose: { jupyter: 443, address } },
  });
  const site = `https://${address}`;
  try {
    const first = made.cluster.machine('node1');
    await settled(made.cluster.machines, SOON);
    if (definition.layers?.slurm !== false) await allIdle(made.cluster);
    const authority = await first.must(['node-agent', 'ca', 'show']);
    const trusted = path.join(folder, 'ca.crt');
    writeFileSync(trusted, authority);
    const health = [...made.beside, 'curl', '-fsS', '-m', '20', '--cacert', trusted, `${site}/hub/health`];
    await eventually('the hub answers', () => run(health), SOON);
    return { ...made, site, authority };
  } catch (error) {
    await made.end();
    throw error;
  }
}

/** `node-agent user ...` */
export async function user(machine: Machine, ...words: readonly string[]): Promise<string> {
  return (await machine.must(['node-agent', 'user', ...words], { timeoutMs: 150_000 })).trim();
}
