/** What an upgrade of the quick cluster refuses before it stops a node. */
import * as path from 'node:path';
import { AGENT_PATH } from '../../../image-layers/agent/layer.ts';
import { ownerLives, ownOwner } from '../../cache/owner.ts';
import { OperatorError } from '../../errors.ts';
import { COMMAND, files, type RunResult } from '../../host.ts';
import { trialArgv } from '../argv.ts';
import type { Engine } from '../engine.ts';
import type { Made } from '../existing.ts';
import { clusterCommand } from '../spec.ts';
import { ENGINE_PACKAGES, seriesChanges } from './plan.ts';

const VERSIONS = `dpkg-query --show ${ENGINE_PACKAGES.join(' ')} 2>/dev/null; test -x ${AGENT_PATH}`;

/** @throws OperatorError `docker.not-a-node`, `docker.no-volumes`, `docker.version-step` */
export async function assertTakes(
  engine: Engine,
  cluster: string,
  nodes: readonly Made[],
  image: string,
): Promise<void> {
  const look = (id: string): Promise<RunResult> => engine.try(trialArgv(id, VERSIONS, false));
  const after = await look(image);
  if (after.exitCode !== 0) {
    throw new OperatorError({
      code: 'docker.not-a-node',
      message: 'the image is not a Cluster-OS image for this machine',
      evidence: after.stderr,
      fix: `build one: ${COMMAND} image --target docker`,
    });
  }
  const recreate = `${clusterCommand(cluster, 'up')} --recreate`;
  const bare = nodes.find(({ mounted }) => !mounted?.includes('/home'));
  if (bare !== undefined) {
    throw new OperatorError({
      code: 'docker.no-volumes',
      message: `${bare.name} has no volume for /home, so a new container would lose it`,
      fix: `save it with docker cp ${bare.container}:/home FOLDER, then run: ${recreate}`,
    });
  }
  for (const id of new Set(nodes.map(({ imageId }) => imageId))) {
    const changes = seriesChanges((await look(id)).stdout, after.stdout);
    if (changes.length === 0) continue;
    throw new OperatorError({
      code: 'docker.version-step',
      message: `cannot upgrade node by node: the image changes ${changes.join(', ')}`,
      fix: `build it with the same base and layers; or replace all containers, without a way back: ${recreate}`,
    });
  }
}

/**
 * One upgrade at a time: each announces itself, and then looks for others.
 *
 * @param work gets a private folder
 * @throws OperatorError `docker.upgrade-running`
 */
export async function alone<T>(stateFolder: string, work: (scratch: string) => Promise<T>): Promise<T> {
  await files.makeFolder(stateFolder, 0o700);
  const folder = path.join(stateFolder, 'upgrades');
  const own = await files.makeWorkFolder(folder, await ownOwner());
  try {
    for (const name of await files.listFolder(folder)) {
      if (name === path.basename(own)) continue;
      if (await ownerLives(name)) {
        throw new OperatorError({
          code: 'docker.upgrade-running',
          message: `process ${Number.parseInt(name, 10)} is already upgrading this cluster`,
          fix: 'wait until it has finished',
        });
      }
      await files.remove(path.join(folder, name));
    }
    return await work(own);
  } finally {
    await files.remove(own);
  }
}
