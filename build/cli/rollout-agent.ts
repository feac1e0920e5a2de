import type { Command } from 'commander';
import { digestOf } from '../cache/file-digest.ts';
import { openCache } from '../cache.ts';
import { loadDefinition } from '../definition/load.ts';
import { humanSize } from '../definition/size.ts';
import { OperatorError } from '../errors.ts';
import { files } from '../host.ts';
import { agentProgram } from '../pipeline.ts';
import { proofFor } from '../rollout/agent/proof.ts';
import { newAgent, type Updated, updateAgent } from '../rollout/agent/update.ts';
import { grouped } from '../rollout/outputs.ts';
import { NO_RELEASE_KEY } from '../trust/release-key.ts';
import type { Context } from './context.ts';
import { type EachFlags, onMachines, overMachines } from './rollout-each.ts';
import { FINISH_MS } from './rollout-offers.ts';

interface AgentFlags extends EachFlags {
  readonly signKey?: string;
}

export function addAgentUpdate(family: Command, context: Context): void {
  overMachines(family.command('agent'))
    .description('update the agent on running nodes, sending only the changes')
    .argument('[file]', 'an agent binary from a release (default: the one that this tool builds)')
    .option('--sign-key <file>', 'sign the agent now with this release key, even an unsigned or older one')
    .action((file: string | undefined, flags: AgentFlags) => updateAll(context, file, flags));
}

async function updateAll(context: Context, file: string | undefined, flags: AgentFlags): Promise<void> {
  context.stopWithin(FINISH_MS);
  const definition = await loadDefinition(context.globals().definition);
  const cache = await openCache();
  const program = await (file === undefined ? agentProgram(cache, context.signal, () => {}) : given(file));
  const proof = await proofFor(definition, { file, sha256: program.sha256, signKey: flags.signKey });
  if (proof.key === undefined) context.note(`clusteros: ${NO_RELEASE_KEY}`);
  const agent = { ...newAgent(program, cache), proof };
  await onMachines(context, flags, {
    work: (ssh, machine, report) => updateAgent(ssh, machine, agent, report),
    say: ({ outcome }) => outcome,
    text: (answers) => grouped(answers.map(({ name, value }) => ({ name, text: inWords(value) }))),
  });
}

function inWords({ sentBytes, warning }: Updated): string {
  const done = sentBytes === 0 ? ': already up to date' : `: agent updated; ${humanSize(sentBytes)} sent`;
  return warning === undefined ? done : `${done}\n  warning: ${warning}`;
}

async function given(file: string) {
  const status = await files.statOrUndefined(file);
  if (status?.isFile() && status.size > 0) return { file, ...(await digestOf(file)) };
  throw new OperatorError({
    code: 'agent.missing',
    exit: 'missing',
    message: `agent binary ${file} not found`,
    fix: 'pass the agent binary from a release, or omit the file',
  });
}
