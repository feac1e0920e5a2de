/** What the machines of an inventory are, for an upgrade. */
import type { StatusDocument } from '../../../agent/interface/api/view.ts';
import type { Header } from '../../../agent/node/slots/bundle.ts';
import { fitOf, parseInspection } from '../../../agent/node/slots/fit.ts';
import { slotScript } from '../../../agent/node/slots/slots.ts';
import type { Check } from '../../../agent/workloads/upgrade/check.ts';
import { OperatorError } from '../../errors.ts';
import { COMMAND } from '../../host.ts';
import { sayingsIn } from '../facts.ts';
import { lastLines } from '../failure.ts';
import type { Machine } from '../machine.ts';
import { script } from '../script.ts';
import type { Ssh } from '../ssh.ts';
import { notANode } from '../status.ts';

export interface Looked {
  readonly machine: Machine;
  /** In its cluster. */
  readonly name: string;
  readonly cluster: string | undefined;
  readonly imageId: string;
  readonly variant: Header['variant'];
  readonly hasSlots: boolean;
  readonly hasKey: boolean;
  /** Its agent has the command `upgrade`. */
  readonly canUpgrade: boolean;
  /** A core node with a quorum. */
  readonly canStart: boolean;
}

const AS_ROOT = { asRoot: true, timeoutMs: 300_000 };

/** @throws OperatorError `ssh.*`, `node.missing` */
export async function lookAt(ssh: Ssh, machine: Machine): Promise<Looked> {
  const said = sayingsIn(
    (await ssh.run(machine, { script: script('upgrade-look.sh'), whenAlone: 'end' }, AS_ROOT)).stdout,
  );
  if (said('help') === '') throw notANode();
  const { status } = JSON.parse(said('status') || '{}') as { status?: StatusDocument };
  return {
    machine,
    name: status?.name ?? machine.name,
    cluster: status?.cluster.uuid,
    imageId: /"id": ?"([^"]*)"/.exec(said('image'))?.[1] ?? 'unknown',
    variant: said('metal') === '' ? 'virtual' : 'metal',
    hasSlots: said('slots') !== '',
    hasKey: said('pinned') !== '',
    canUpgrade: /^ +upgrade\b/m.test(said('help')),
    canStart:
      status?.consensus?.quorum === true && !status.members?.some(({ self, core }) => self && core === false),
  };
}

/** The check of the agents, for a cluster whose agents do not have it yet. */
export async function checkBySsh(ssh: Ssh, node: Looked, image: Header): Promise<Check['nodes'][number]> {
  const named = { id: '', name: node.name, state: 'checked' } as const;
  if (!node.hasSlots) return { ...named, leftOut: 'it has no second slot', refusals: [], losses: [] };
  const { exitCode, stdout, stderr } = await ssh.run(
    node.machine,
    { script: slotScript('inspect.sh'), whenAlone: 'end' },
    AS_ROOT,
  );
  if (exitCode !== 0) return { ...named, refusals: [`cannot inspect it: ${lastLines(stderr)}`], losses: [] };
  return { ...named, ...fitOf(parseInspection(node.imageId, stdout), image) };
}

/** The node that gets the bundle. Pure. @throws OperatorError `upgrade.no-node` */
export function chooseSource(nodes: readonly Looked[], image: Header): Looked {
  const able = nodes.filter(({ canStart, hasSlots }) => canStart && hasSlots);
  if (new Set(able.map(({ cluster }) => cluster)).size > 1)
    throw noNode(
      'the inventory has nodes of several clusters',
      'choose a cluster by one of its nodes: --via MACHINE',
    );
  const source = able.find(({ variant }) => variant === image.variant) ?? able[0];
  if (source !== undefined) return source;
  if (nodes.length > 0 && !nodes.some(({ hasSlots }) => hasSlots))
    throw noNode(
      'no machine has a second slot for an image',
      'see "Other kinds of nodes" in docs/guides/upgrade.md',
    );
  throw noNode('no reachable machine is a core node with a quorum', `see ${COMMAND} rollout status`);
}

function noNode(message: string, fix: string): OperatorError {
  return new OperatorError({ code: 'upgrade.no-node', exit: 'network', message, fix });
}
