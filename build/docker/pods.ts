/** Whether the nodes of a quick cluster can run pods: asked before any is made. */

import { K3S_FOLDER } from '../../image-layers/k3s/layer.ts';
import { judgePods, TRIAL } from '../doctor/pods.ts';
import { OperatorError } from '../errors.ts';
import { commandFor } from '../host/command-again.ts';
import { trialArgv } from './argv.ts';
import type { Engine } from './engine.ts';

/** On the machine of the engine, which may be another one, and with the rights of a node. @throws OperatorError `docker.no-k3s`, `docker.no-pods` */
export async function assertRunsPods(engine: Engine, image: string, definition?: string): Promise<void> {
  const { stdout } = await engine.run(trialArgv(image, `[ -e ${K3S_FOLDER}/k3s ] || echo k3s; ${TRIAL}`));
  if (/^k3s$/m.test(stdout)) {
    throw new OperatorError({
      code: 'docker.no-k3s',
      exit: 'missing',
      message: 'this image has no k3s layer',
      fix:
        `set layers: {k3s: true} in ${definition ?? 'cluster.yaml'}, and rebuild: ` +
        `${commandFor(definition, 'image', '--target', 'docker')}`,
    });
  }
  const { ok, reason, fix } = judgePods(stdout);
  if (ok) return;
  throw new OperatorError({ code: 'docker.no-pods', exit: 'missing', message: reason, fix: fix ?? '' });
}
