/**
 * Replaces the container of a node. The previous one is kept, stopped and renamed, until the new one is healthy: it is
 * the way back, and the only record of an upgrade that was interrupted.
 */
import * as path from 'node:path';
import { SHARED_HOMES } from '../../../agent/base/config/home.ts';
import { AGENT_STATE, STATE_MOUNT } from '../../../image-layers/base/state.ts';
import { STOP_SECONDS } from '../../../image-layers/roles/layer.ts';
import { files } from '../../host.ts';
import { containerWords } from '../argv.ts';
import type { Engine } from '../engine.ts';
import type { Made } from '../existing.ts';
import { mountsOf, nodesOf, PREVIOUS, type QuickCluster } from '../spec.ts';

/** By the scripts that carry host key and local accounts from one root of a machine to the next. */
const CARRIED = `${AGENT_STATE}/container-identity.tar`;
const KEEP = `mkdir -p ${STATE_MOUNT}; /usr/lib/clusteros/keep-identity; mv ${STATE_MOUNT}/identity.tar ${CARRIED}`;
const RESTORE = `[ -e ${CARRIED} ] || exit 0
mkdir -p ${STATE_MOUNT}; cp ${CARRIED} ${STATE_MOUNT}/identity.tar; touch /etc/clusteros/new-root
/usr/lib/clusteros/restore-identity; rm ${CARRIED} ${STATE_MOUNT}/identity.tar`;
/** Read at the start, before a script can be run. A container may lack them. */
const EARLY_FILES = ['/etc/machine-id', '/etc/ssh/ssh_host_ed25519_key.pub'];
const STOP = ['stop', '--time', String(STOP_SECONDS)];

/** A clean shutdown hands over the node's roles and evicts its pods. */
export async function setAside(engine: Engine, container: string): Promise<void> {
  await engine.run(['exec', container, 'sh', '-ec', KEEP]);
  await engine.run(['rename', container, container + PREVIOUS]);
  await engine.run([...STOP, container + PREVIOUS]);
}

/** @param scratch a private folder */
export async function startSuccessor(
  engine: Engine,
  cluster: QuickCluster,
  made: Made,
  scratch: string,
): Promise<void> {
  const node = nodesOf(cluster).find(({ name }) => name === made.name);
  if (node === undefined) throw new Error(`${made.name} is not a node of the cluster`);
  // A cluster with local home directories keeps them local.
  const mounts = mountsOf(cluster, node).filter(
    ({ place }) => place !== SHARED_HOMES || made.mounted?.includes(place),
  );
  await engine.run(['create', ...containerWords(cluster, node, mounts)]);
  for (const file of EARLY_FILES) {
    const copy = path.join(scratch, path.basename(file));
    if ((await engine.try(['cp', `${made.container}${PREVIOUS}:${file}`, copy])).exitCode !== 0) continue;
    await engine.run(['cp', copy, `${made.container}:${file}`]);
    await files.remove(copy);
  }
  await engine.run(['start', made.container]);
}

/** May be repeated. */
export async function restoreIdentity(engine: Engine, container: string): Promise<void> {
  await engine.run(['exec', container, 'sh', '-ec', RESTORE]);
}

/** From any point after the rename. Two containers never run on the same volumes. */
export async function returnToPrevious(engine: Engine, container: string): Promise<void> {
  await engine.run([...STOP, container + PREVIOUS]);
  if ((await engine.try(['container', 'inspect', container])).exitCode === 0) {
    await engine.run([...STOP, container]);
    await engine.run(['rm', container]);
  }
  await engine.run(['start', container + PREVIOUS]);
  await engine.run(['rename', container + PREVIOUS, container]);
  await engine.try(['exec', container, 'rm', '-f', CARRIED]);
}
