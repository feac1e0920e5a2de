import { mkdtempSync, rmSync } from 'node:fs';
import * as path from 'node:path';
import { clock, run } from '../build/host.ts';
import { testEngine } from '../test/docker/engine.ts';
import type * as Images from '../test/images.ts';

const NODES = 5;
const NAME = 'cosfirst';
const LIMIT_MS = 900_000;

export interface FirstJob {
  /** From the start of `cluster up` until all nodes were one cluster. */
  readonly clusterMs: number;
  /** ... until a job had ended on all of them. */
  readonly jobMs: number;
}

/** Five nodes by the operator's own command, and srun on all of them as soon as SLURM takes it. */
export async function measureFirstJob(sources: string): Promise<FirstJob> {
  const { cli, testImage }: typeof Images = await import(`${sources}/test/images.ts`);
  const { image } = await testImage('debian-13', 'docker');
  const engine = await testEngine();
  // No cluster.yaml there, and the state of the cluster goes with it.
  const folder = mkdtempSync('/var/tmp/bench-slurm.');
  const env = { ...engine.env, XDG_STATE_HOME: path.join(folder, 'state') };
  const cluster = (...words: string[]) =>
    run(cli('cluster', ...words, '--name', NAME), { cwd: folder, env, timeoutMs: LIMIT_MS });
  try {
    // Loading the image is no part of either.
    const loaded = await run(['docker', 'load', '--quiet', '--input', image], { env, timeoutMs: LIMIT_MS });
    const tag = /Loaded image: (\S+)/.exec(loaded.stdout)?.[1] ?? image;
    // Or its writes would be the first that the nodes wait for.
    await run(['sync'], { timeoutMs: LIMIT_MS });
    const startMs = clock.monotonicMs();
    await cluster('up', '--nodes', `${NODES}`, '--image', tag, '--subnet', '10.99.0.0/16');
    const clusterMs = clock.monotonicMs() - startMs;
    const job = `until srun --nodes=${NODES} --immediate=5 true 2>/dev/null; do sleep 0.5; done`;
    await run(['docker', 'exec', `${NAME}-node1`, 'sh', '-c', job], { env, timeoutMs: LIMIT_MS });
    return { clusterMs, jobMs: clock.monotonicMs() - startMs };
  } finally {
    await cluster('clean');
    await engine.end();
    rmSync(folder, { recursive: true, force: true });
  }
}
