/**
 * Images with the layer `k3s`, made of a real one: CLUSTEROS_K3S=/path/to/k3s. Beside it lies `pause.tar`, an archive with
 * the pause image under two names: that which this k3s expects, and {@link PAUSE}; and `coredns.tar`, if there is one.
 */
import { existsSync, writeFileSync } from 'node:fs';
import * as path from 'node:path';
import { digestOf } from '../../../build/cache/file-digest.ts';
import type { Target } from '../../../build/definition/plan.ts';
import { run } from '../../../build/host.ts';
import { buildWithCli } from '../../images.ts';
import { PAUSE, REAL_K3S } from './files.ts';

/** The `skip` of a test that needs it. */
export const WITHOUT_K3S = REAL_K3S === undefined && 'CLUSTEROS_K3S names no k3s';

/** @returns the file of the image, below the folder */
export async function buildWithK3s(folder: string, target: Target = 'docker'): Promise<string> {
  writeFileSync(path.join(folder, 'cluster.yaml'), JSON.stringify(await k3sDefinition()));
  return (await buildWithCli({ output: folder, cwd: folder, args: ['--target', target] })).image;
}

export async function k3sDefinition() {
  const binary = REAL_K3S ?? '';
  const [images, coredns] = [path.join(binary, '../pause.tar'), path.join(binary, '../coredns.tar')];
  const hasNames = existsSync(coredns);
  return {
    base: 'debian-13',
    layers: { k3s: true },
    images: hasNames ? [coredns] : [],
    k3s: {
      version: `${/v\d+\.\d+\.\d+/.exec((await run([binary, '--version'])).stdout)?.[0]}+k3s1`,
      ...{ binary, images },
      sha256: { binary: (await digestOf(binary)).sha256, images: (await digestOf(images)).sha256 },
    },
    node: { workloads: { 'k3s-server': { components: hasNames ? ['coredns'] : [] } } },
  };
}

/** For kubectl: a container that does nothing. */
export const IDLE_IMAGE = `--image=${PAUSE}`;
