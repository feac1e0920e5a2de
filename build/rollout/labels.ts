/** The labels of the inventory become labels of the nodes. They go to the disk, so they need no cluster yet. */
import { labelsSchema } from '../../agent/base/config/labels.ts';
import { yamlOf } from '../../agent/base/config/values.ts';
import { OperatorError } from '../errors.ts';
import { COMMAND } from '../host.ts';
import type { Machine } from './machine.ts';
import { script } from './script.ts';
import type { Ssh } from './ssh.ts';
import { notANode } from './status.ts';

/** Replace the labels that the node has from an inventory. @throws OperatorError `labels.failed`, `node.missing` */
export async function replaceLabels(ssh: Pick<Ssh, 'run'>, machine: Machine): Promise<void> {
  const { labels } = machine;
  const { error } = labelsSchema.safeParse(labels);
  if (error !== undefined) throw failed(error.issues[0]?.message);
  const program = { script: script('labels.sh'), input: yamlOf({ labels }), whenAlone: 'finish' } as const;
  const { exitCode, stderr } = await ssh.run(machine, program, { asRoot: true });
  if (exitCode !== 0) throw exitCode === 127 ? notANode() : failed(stderr);
}

/** For commands with another purpose: a plain list of hosts must not remove labels. @throws as {@link replaceLabels} */
export async function sendLabels(ssh: Pick<Ssh, 'run'>, machine: Machine): Promise<void> {
  if (Object.keys(machine.labels).length > 0) await replaceLabels(ssh, machine);
}

function failed(evidence: string | undefined): OperatorError {
  return new OperatorError({
    code: 'labels.failed',
    exit: 'command',
    message: 'cannot store the labels of the inventory on the node',
    evidence,
    fix: `fix the error above, then run ${COMMAND} rollout labels`,
  });
}
