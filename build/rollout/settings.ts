/** A node.yaml for running nodes: through the cluster's settings where that is possible, else to each node. */
import { z } from 'zod';
import { readDocument } from '../../agent/base/config/document.ts';
import { isShared } from '../../agent/base/config/scope.ts';
import { only, type Values, valuesOf, yamlOf } from '../../agent/base/config/values.ts';
import { firstFew } from '../../agent/base/terminal/table.ts';
import { type Done, doneSchema } from '../../agent/cluster/engine/done.ts';
import type { AgentStatus } from '../docker/agents.ts';
import { OperatorError } from '../errors.ts';
import type { Outcome } from './each-machine.ts';
import type { Machine } from './machine.ts';
import { offering, takenOf } from './offer.ts';
import { script } from './script.ts';
import type { Ssh } from './ssh.ts';
import { statusIn } from './status.ts';

type Run = Pick<Ssh, 'run'>;

export interface Look {
  /** Absent for an agent without `node-agent config`. */
  readonly status?: AgentStatus;
}

export interface Given {
  readonly taken: readonly string[];
  /** Where the cluster-wide settings of the file are now. */
  readonly scope: 'cluster' | 'local' | 'seed';
  readonly note?: string;
}

const LOOK_LIMIT_MS = 60_000;
const answerSchema = doneSchema.or(
  z.object({
    error: z.object({ message: z.string(), evidence: z.string().optional(), fix: z.string().optional() }),
  }),
);

/** @throws OperatorError `node.*`, `ssh.*` */
export async function lookAt(ssh: Run, machine: Machine): Promise<Look> {
  const program = { script: script('settings-look.sh'), whenAlone: 'end' } as const;
  const result = await ssh.run(machine, program, { asRoot: true, timeoutMs: LOOK_LIMIT_MS });
  return result.exitCode === 0 && result.stdout.trim() === '' ? {} : { status: statusIn(result) };
}

/** The file overrides the cluster's settings on this node. @throws OperatorError `seed.refused`, `settings.refused` */
export async function giveToNode(ssh: Run, machine: Machine, { status }: Look, text: string): Promise<Given> {
  const taken = await offer(ssh, machine, text);
  if (status === undefined) return { taken, scope: 'seed' };
  await apply(ssh, machine, only(valuesIn(text), isShared), '--local');
  return { taken, scope: 'local' };
}

/**
 * Change the settings of each cluster among the machines first: after a refusal no node is touched.
 *
 * @returns what is left to do on a machine; it throws as {@link giveToNode}
 * @throws OperatorError `settings.refused`, `ssh.*`
 */
export async function giveToClusters(
  ssh: Run,
  looks: readonly Outcome<Look>[],
  text: string,
): Promise<(machine: Machine) => Promise<Given>> {
  const values = valuesIn(text);
  const results = new Map<string | undefined, Done | string>();
  for (const uuid of new Set(looks.flatMap(({ value }) => value?.status?.cluster?.uuid ?? []))) {
    const voter = voterFor(uuid, looks);
    results.set(uuid, typeof voter === 'string' ? voter : await apply(ssh, voter, only(values, isShared)));
  }
  return async (machine) => {
    const { value: look = {}, error } = looks.find((it) => it.machine.name === machine.name) ?? {};
    if (error !== undefined) throw error;
    const result = results.get(look.status?.cluster?.uuid);
    if (typeof result === 'string')
      return {
        ...(await giveToNode(ssh, machine, look, text)),
        note: `set on each node, not for the cluster: ${result}`,
      };
    // What stayed in the seed would come back after config undo.
    const follows = result !== undefined && look.status?.consensus?.quorum === true;
    const taken = await offer(ssh, machine, follows ? yamlOf(only(values, (it) => !isShared(it))) : text);
    if (look.status !== undefined) await apply(ssh, machine, {}, '--local');
    if (!follows) return { taken, scope: 'seed' };
    return { taken, scope: 'cluster', note: [result.done, result.note].filter(Boolean).join('\n') };
  };
}

/** The machine that changes the settings of a cluster, or why none does. Pure. */
export function voterFor(uuid: string, looks: readonly Outcome<Look>[]): Machine | string {
  const nodes = looks.flatMap(({ machine, value }) => (value?.status ? [{ ...value.status, machine }] : []));
  const voter = nodes.find(
    (it) => it.cluster?.uuid === uuid && it.consensus?.quorum && it.consensus.place === 'voter',
  );
  if (voter === undefined) return 'no machine of the inventory is a voter with a quorum and a current agent';
  const others = voter.members.filter(
    ({ id, status }) => status === 'alive' && !nodes.some((it) => it.id === id),
  );
  // Machines that gave no status may be those members.
  if (others.length <= looks.length - nodes.length) return voter.machine;
  return `the inventory lacks ${firstFew(others.map(({ name }) => name))}`;
}

function valuesIn(text: string): Values {
  return valuesOf(readDocument('node.yaml', text).raw);
}

async function offer(ssh: Run, machine: Machine, text: string): Promise<readonly string[]> {
  const files = { 'node.yaml': text };
  return takenOf(files, await ssh.run(machine, offering(files), { asRoot: true })).taken;
}

async function apply(ssh: Run, machine: Machine, values: Values, ...args: string[]): Promise<Done> {
  const program = {
    script: script('settings-apply.sh'),
    args,
    input: yamlOf(values),
    whenAlone: 'finish',
  } as const;
  const { stdout, stderr } = await ssh.run(machine, program, { asRoot: true });
  const answer = answerIn(stdout) ?? {
    error: { message: 'node-agent config apply failed', evidence: stderr },
  };
  if ('done' in answer) return answer;
  throw new OperatorError({ code: 'settings.refused', exit: 'command', ...answer.error });
}

function answerIn(stdout: string): z.infer<typeof answerSchema> | undefined {
  try {
    return answerSchema.safeParse(JSON.parse(stdout)).data;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return undefined;
  }
}
