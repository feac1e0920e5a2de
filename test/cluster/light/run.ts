/** Runs a scenario of light nodes apart from this machine's network and processes. Needs root. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpathSync } from 'node:fs';
import * as path from 'node:path';
import { createInterface } from 'node:readline';
import type { Shape } from './cluster.ts';
import type { EventName } from './events.ts';
import type { Costs } from './meter.ts';

export interface Scenario extends Shape {
  /** The first is `power-on`. One that does not end is the last. */
  readonly events: readonly EventName[];
  /** For all of it. */
  readonly limitSeconds: number;
}

export interface Result extends Costs {
  readonly event: EventName;
  /** Empty when the event has ended in time. */
  readonly lacking: readonly string[];
}

const ROOT = path.resolve(import.meta.dirname, '../../..');
const MEMORY = '13g';

/**
 * @param image of the target docker, as the engine knows it: the nodes then run SLURM, in one container of it. Without
 *   one they run in namespaces, with this machine's etcd
 * @throws Error when the rig fails, after the results so far
 */
export async function* runLight(
  scenario: Omit<Scenario, 'hasSlurm'>,
  image?: string,
): AsyncGenerator<Result> {
  const node = realpathSync(process.execPath);
  const given: Scenario = { ...scenario, hasSlurm: image !== undefined };
  const words = [...process.execArgv, path.join(import.meta.dirname, 'program.ts'), JSON.stringify(given)];
  const [program = '', ...rest] = image === undefined ? inNamespaces(node) : inContainer(node, image);
  const child = spawn('setpriv', ['--pdeathsig', 'TERM', program, ...rest, ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(child, 'close');
  try {
    for await (const line of createInterface(child.stdout)) yield JSON.parse(line);
    const [code, signal] = await ended;
    if (code !== 0) throw new Error(`the rig of light nodes exited with ${signal ?? code}`);
  } finally {
    child.kill();
  }
}

function inNamespaces(node: string): string[] {
  return ['unshare', '--net', '--mount', '--pid', '--fork', '--kill-child', '--mount-proc', node];
}

function inContainer(node: string, image: string): string[] {
  const folders = new Set([ROOT, realpathSync(path.join(ROOT, 'node_modules')), node]);
  return [
    ...[
      'docker',
      'run',
      '--rm',
      '--network=none',
      '--cap-add=NET_ADMIN',
      '--no-healthcheck',
      '--env=LIGHT_LOG',
    ],
    ...['--tmpfs=/run:size=4g', `--memory=${MEMORY}`, `--memory-swap=${MEMORY}`, '--stop-signal=TERM'],
    ...[...folders].map((folder) => `--volume=${folder}:${folder}:ro`),
    ...[`--entrypoint=${node}`, image],
  ];
}
